#include "tools/skein/compose/compose_fields.h"

#include <array>

namespace skein::cli {
namespace {

using enum FieldKind;

constexpr std::array kBuild{Field{"context", text}, Field{"dockerfile", text},  Field{"args", environment},
                            Field{"labels", pairs}, Field{"cache_from", texts}, Field{"extra_hosts", hosts},
                            Field{"network", text}, Field{"target", text}};
constexpr std::array kCredential{Field{"config", text}, Field{"file", text}, Field{"registry", text}};
constexpr std::array kLogging{Field{"driver", text}, Field{"options", pairs}};
constexpr std::array kHealth{
    Field{"test", check},           Field{"timeout", given_duration},      Field{"interval", given_duration},
    Field{"retries", given_number}, Field{"start_period", given_duration}, Field{"start_interval", given_duration},
    Field{"disable", flag}};
constexpr std::array kUpdateFields{Field{"parallelism", given_number}, Field{"delay", duration},
                                   Field{"failure_action", text},      Field{"monitor", duration},
                                   Field{"max_failure_ratio", number}, Field{"order", text}};
constexpr std::array kDiscrete{Field{"kind", text}, Field{"value", given_number}};
constexpr std::array kGeneric{Field{"discrete_resource_spec", given_object, kDiscrete}};
constexpr std::array kLimitFields{Field{"cpus", text}, Field{"memory", size}, Field{"pids", number}};
constexpr std::array kReservations{Field{"cpus", text}, Field{"memory", size},
                                   Field{"generic_resources", objects, kGeneric}, Field{"devices", any}};
constexpr std::array kResources{Field{"limits", given_object, kLimitFields},
                                Field{"reservations", given_object, kReservations}};
constexpr std::array kRestart{Field{"condition", text}, Field{"delay", given_duration},
                              Field{"max_attempts", given_number}, Field{"window", given_duration}};
constexpr std::array kPreference{Field{"spread", text}};
constexpr std::array kPlacement{Field{"constraints", texts}, Field{"preferences", objects, kPreference},
                                Field{"max_replicas_per_node", number}};
constexpr std::array kDeploy{Field{"mode", text},
                             Field{"replicas", given_number},
                             Field{"labels", pairs},
                             Field{"update_config", given_object, kUpdateFields},
                             Field{"rollback_config", given_object, kUpdateFields},
                             Field{"resources", object, kResources},
                             Field{"restart_policy", given_object, kRestart},
                             Field{"placement", object, kPlacement},
                             Field{"endpoint_mode", text}};
constexpr std::array kPool{Field{"subnet", text}, Field{"ip_range", text}, Field{"gateway", text},
                           Field{"aux_addresses", pairs}};
constexpr std::array kIpam{Field{"driver", text}, Field{"config", objects, kPool}, Field{"options", pairs}};

constexpr std::array kService{Field{"build", object, kBuild},
                              Field{"cap_add", texts},
                              Field{"cap_drop", texts},
                              Field{"cgroupns_mode", text},
                              Field{"cgroup_parent", text},
                              Field{"command", words},
                              Field{"configs", files},
                              Field{"container_name", text},
                              Field{"cpus", text},
                              Field{"credential_spec", object, kCredential},
                              Field{"depends_on", dependencies},
                              Field{"deploy", object, kDeploy},
                              Field{"devices", any},
                              Field{"dns", texts},
                              Field{"dns_opt", texts},
                              Field{"dns_search", texts},
                              Field{"domainname", text},
                              Field{"entrypoint", words},
                              Field{"environment", environment},
                              Field{"env_file", env_files},
                              Field{"expose", texts},
                              Field{"extends", any},
                              Field{"external_links", texts},
                              Field{"extra_hosts", hosts},
                              Field{"group_add", texts},
                              Field{"hostname", text},
                              Field{"healthcheck", given_object, kHealth},
                              Field{"image", text},
                              Field{"init", given_flag},
                              Field{"ipc", text},
                              Field{"isolation", text},
                              Field{"labels", pairs},
                              Field{"label_file", texts},
                              Field{"links", texts},
                              Field{"logging", given_object, kLogging},
                              Field{"mac_address", text},
                              Field{"mem_limit", size},
                              Field{"mem_reservation", size},
                              Field{"network_mode", text},
                              Field{"networks", networks},
                              Field{"oom_score_adj", number},
                              Field{"pid", text},
                              Field{"pids_limit", number},
                              Field{"ports", ports},
                              Field{"privileged", flag},
                              Field{"profiles", texts},
                              Field{"read_only", flag},
                              Field{"restart", text},
                              Field{"scale", given_number},
                              Field{"secrets", files},
                              Field{"security_opt", texts},
                              Field{"shm_size", text},
                              Field{"stdin_open", flag},
                              Field{"stop_grace_period", given_duration},
                              Field{"stop_signal", text},
                              Field{"sysctls", pairs},
                              Field{"tmpfs", texts},
                              Field{"tty", flag},
                              Field{"ulimits", ulimits},
                              Field{"user", text},
                              Field{"userns_mode", text},
                              Field{"volumes", volumes},
                              Field{"working_dir", text}};
constexpr std::array kBind{Field{"propagation", text}, Field{"create_host_path", flag}, Field{"recursive", text},
                           Field{"selinux", text}};
constexpr std::array kVolumeOptions{Field{"nocopy", flag}, Field{"subpath", text}, Field{"labels", pairs}};
constexpr std::array kImageOptions{Field{"subpath", text}};
constexpr std::array kTmpfsOptions{Field{"size", bytes}, Field{"mode", number}};
constexpr std::array kMount{Field{"type", text},
                            Field{"source", text},
                            Field{"target", text},
                            Field{"read_only", flag},
                            Field{"consistency", text},
                            Field{"bind", given_object, kBind},
                            Field{"volume", given_object, kVolumeOptions},
                            Field{"image", given_object, kImageOptions},
                            Field{"tmpfs", given_object, kTmpfsOptions},
                            Field{"cluster", given_object}};
constexpr std::array kNetwork{
    Field{"name", text},          Field{"driver", text},       Field{"driver_opts", pairs},
    Field{"ipam", object, kIpam}, Field{"external", external}, Field{"internal", flag},
    Field{"attachable", flag},    Field{"labels", pairs},      Field{"enable_ipv4", given_flag},
    Field{"enable_ipv6", flag}};
constexpr std::array kVolume{Field{"name", text}, Field{"driver", text}, Field{"driver_opts", pairs},
                             Field{"external", external}, Field{"labels", pairs}};
constexpr std::array kFile{
    Field{"name", text},       Field{"file", text},         Field{"external", external},    Field{"labels", pairs},
    Field{"driver", text},     Field{"driver_opts", pairs}, Field{"template_driver", text}, Field{"content", text},
    Field{"environment", text}};
constexpr std::array kLongPort{Field{"name", text},        Field{"mode", text},      Field{"host_ip", text},
                               Field{"target", number},    Field{"published", text}, Field{"protocol", text},
                               Field{"app_protocol", text}};
constexpr std::array kLongFile{Field{"source", text}, Field{"target", text}, Field{"uid", text}, Field{"gid", text},
                               Field{"mode", given_number}};
constexpr std::array kAttachment{Field{"aliases", texts}, Field{"driver_opts", pairs},
                                 Field{"use_service_name_alias", given_flag}};
constexpr std::array kLongUlimit{Field{"soft", given_number}, Field{"hard", given_number}};
constexpr std::array kLongEnvFile{Field{"path", text}, Field{"required", given_flag}, Field{"format", text}};
constexpr std::array kComposeSections{ComposeSection{"services", kService}, ComposeSection{"networks", kNetwork},
                                      ComposeSection{"volumes", kVolume}, ComposeSection{"secrets", kFile},
                                      ComposeSection{"configs", kFile}};

}  // namespace

std::span<const Field> service_fields() { return kService; }
std::span<const ComposeSection> compose_sections() { return kComposeSections; }

std::span<const Field> long_form_fields(FieldKind kind) {
  switch (kind) {
    case volumes:
      return kMount;
    case ports:
      return kLongPort;
    case files:
      return kLongFile;
    case networks:
      return kAttachment;
    case ulimits:
      return kLongUlimit;
    case env_files:
      return kLongEnvFile;
    default:
      return {};
  }
}

}  // namespace skein::cli
