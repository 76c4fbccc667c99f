#include "runtime/api/json/containers/standalone_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <string_view>
#include <utility>

#include "events/base/clock.h"
#include "runtime/api/json/container_spec_json.h"
#include "runtime/api/json/containers/discarded_limits.h"
#include "runtime/api/json/containers/run_options_json.h"
#include "runtime/api/json/containers/standalone_mounts.h"
#include "runtime/api/json/containers/standalone_ports.h"
#include "runtime/api/json/unsupported.h"
#include "runtime/containers/endpoint_options.h"
#include "runtime/containers/logs/log_settings.h"
#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/runtime_names.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

constexpr const char* kWindows = "it is for Windows; use --cpus, --device-read-bps or --device-read-iops";
constexpr const char* kRealtime = "containers have no real-time budget; use --cpu-shares or --cpus";
constexpr const char* kWeights = "use --device-read-bps and --device-write-bps";
constexpr const char* kKernelMemory = "kernel memory is part of the limit of --memory";

// Of HostConfig.
constexpr Unsupported kUnsupported[] = {
    {"DeviceRequests", "there are no device drivers; specify each device with --device"},
    {"CpuRealtimePeriod", kRealtime},
    {"CpuRealtimeRuntime", kRealtime},
    {"CpuCount", kWindows},
    {"CpuPercent", kWindows},
    {"IOMaximumIOps", kWindows},
    {"IOMaximumBandwidth", kWindows},
    {"KernelMemory", kKernelMemory},
    {"KernelMemoryTCP", kKernelMemory},
    {"BlkioWeight", kWeights},
    {"BlkioWeightDevice", kWeights},
    {"StorageOpt", "containers have no disk quota"},
    {"Cgroup", "each container has its own control group"}};

// "02:42:ac:11:00:02"
bool is_mac_address(const std::string& text) {
  if (text.size() != 17) return false;
  for (std::size_t at = 0; at < text.size(); ++at)
    if (at % 3 == 2 ? text[at] != ':' : std::isxdigit(static_cast<unsigned char>(text[at])) == 0) return false;
  return true;
}

// Options that exclude each other, and values that none can honour. Source: moby runconfig, daemon/container.go.

constexpr std::int64_t kStopTimeoutMax = std::int64_t{1} << 32;  // seconds; more would overflow as nanoseconds
constexpr std::int64_t kOomScoreMax = 1000;
constexpr std::int64_t kHealthDurationMinNs = 1'000'000;  // 1 ms

// What belongs to the network of whoever lends it.
void refuse_beside_anothers_network(const JsonReader& config, const JsonReader& host) {
  const std::pair<bool, const char*> conflicts[] = {
      {!config.text("Hostname").empty(), "hostname and the network mode"},
      {!host.texts("Links").empty(),
       "container type network can't be used with links. This would result in undefined behavior"},
      {!host.texts("Dns").empty(), "dns and the network mode"},
      {!host.texts("ExtraHosts").empty(), "custom host-to-IP mapping and the network mode"},
      {!host.keys("PortBindings").empty() || host.flag("PublishAllPorts"),
       "port publishing and the container type network mode"},
      {!config.keys("ExposedPorts").empty(), "port exposing and the container type network mode"}};
  for (const auto& [is_there, what] : conflicts)
    if (is_there) host.complain(std::string{"conflicting options: "} + what);
}

void check_health(const JsonReader& check) {
  for (const char* key : {"Interval", "Timeout", "StartPeriod", "StartInterval"})
    if (const std::int64_t ns = check.integer(key); ns != 0 && ns < kHealthDurationMinNs)
      check.complain(std::string{key} + " in Healthcheck cannot be less than 1ms");
  if (check.integer("Retries") < 0) check.complain("Retries in Healthcheck cannot be negative");
}

void refuse_conflicts(const JsonReader& config, const JsonReader& host) {
  const std::string mode = host.text("NetworkMode"), folder = config.text("WorkingDir");
  const bool shares = mode.starts_with(kContainerNetwork);
  if (shares) refuse_beside_anothers_network(config, host);
  if (mode == kHostNetwork && !host.texts("Links").empty())
    host.complain(
        "conflicting options: host type networking can't be used with links. This would result in undefined behavior");
  if ((shares || mode == kHostNetwork) && !config.text("MacAddress").empty())
    host.complain("conflicting options: mac-address and the network mode");
  if (!folder.empty() && !folder.starts_with('/'))
    config.complain("the working directory '" + folder + "' is invalid, it needs to be an absolute path");
  const std::int64_t score = host.integer("OomScoreAdj");
  if (score < -kOomScoreMax || score > kOomScoreMax)
    host.complain(fmt::format("Invalid value {}, range for oom score adj is [-1000, 1000]", score));
  if (config.has("Healthcheck")) check_health(config.object("Healthcheck"));
}

void refuse_mixed_networks(const JsonReader& host, std::vector<std::string> networks, bool has_address) {
  const auto is_alone = [](const std::string& name) { return name == kHostNetwork || name == kNoNetwork; };
  std::sort(networks.begin(), networks.end());
  if (networks.size() > 1 && std::any_of(networks.begin(), networks.end(), is_alone))
    host.complain(fmt::format("Container cannot be connected to network endpoints: {}", fmt::join(networks, ", ")));
  if (has_address) host.complain("user specified IP address is supported on user defined networks only");
}

Result<void> check_restart_rule(const RestartRule& rule, bool auto_remove) {
  const auto bad_policy = [](const std::string& text) { return invalid("invalid restart policy: " + text); };
  const std::string& name = rule.name;
  if (rule.is_set() && name != "always" && name != "unless-stopped" && name != "on-failure")
    return bad_policy("unknown policy '" + name + "'; use one of 'no', 'always', 'on-failure', or 'unless-stopped'");
  if (rule.tries_max != 0 && name != "on-failure")
    return bad_policy("maximum retry count can only be used with 'on-failure'");
  if (rule.tries_max < 0) return bad_policy("maximum retry count cannot be negative");
  if (rule.is_set() && auto_remove) return invalid("can't create 'AutoRemove' container with restart policy");
  return {};
}

bool is_user_defined(const std::string& network) {
  return network != kBridgeNetwork && network != kHostNetwork && network != kNoNetwork;
}

class Reading {
 public:
  explicit Reading(const JsonReader& config) : config_{config}, host_{config.object("HostConfig")} {}

  StandaloneWanted run() {
    refuse_unknown();
    refuse_conflicts(config_, host_);
    read_process();
    read_host();
    read_standalone_mounts(config_, host_, spec());
    out_.volumes_from = host_.texts("VolumesFrom");
    std::vector<std::string> volumes_from = out_.volumes_from;
    out_.links = host_.texts("Links");
    out_.spec.options.update(run_options_from_json(config_, host_));
    if (!volumes_from.empty()) out_.spec.options["VolumesFrom"] = std::move(volumes_from);
    read_restart_policy();
    read_limits();
    read_network();
    read_port_bindings(host_, *out_.spec.common.mutable_endpoint());
    out_.publish_all = host_.flag("PublishAllPorts");
    if (out_.publish_all) {  // inspect shows these, without the ports that -P adds
      const nlohmann::json typed = json_or_null(host_.raw("PortBindings"));
      out_.spec.options["PortBindings"] = typed.is_object() ? typed : nlohmann::json::object();
    }
    expose_ports(config_.keys("ExposedPorts"), out_);
    out_.spec.auto_remove = host_.flag("AutoRemove");
    return std::move(out_);
  }

 private:
  ContainerSpec& spec() { return *out_.spec.common.mutable_spec()->mutable_container(); }

  void refuse_unknown() {
    refuse_unsupported(host_, kUnsupported);
    if (const std::string isolation = host_.text("Isolation"); !isolation.empty() && isolation != "default")
      host_.complain("Isolation \"" + isolation + "\" is not supported: on Linux, only \"default\" is available");
    if (const std::string runtime = host_.text("Runtime"); !runtime.empty() && !is_runtime(runtime))
      host_.complain("unknown or invalid runtime name: " + runtime);
  }

  void read_restart_policy() {
    const JsonReader policy = host_.object("RestartPolicy");
    out_.spec.restart = {policy.text("Name"), policy.integer("MaximumRetryCount")};
    if (auto fine = check_restart_rule(out_.spec.restart, host_.flag("AutoRemove")); !fine)
      host_.complain(fine.refusal().text);
  }

  // A string is one word.
  void read_words(const char* key, Texts* into) const {
    if (config_.has(key) && config_.find(key)->is_string()) return into->Add(config_.text(key));
    config_.texts(key, into);
  }

  void read_process() {
    spec().set_image(config_.text("Image"));
    read_words("Entrypoint", spec().mutable_command());
    if (config_.has("Entrypoint") && spec().command().empty()) spec().add_command("");  // Compose sends [] for none
    read_words("Cmd", spec().mutable_args());
    config_.texts("Env", spec().mutable_env());
    for (const std::string& variable : spec().env())
      if (variable.empty() || variable.front() == '=') config_.complain("invalid environment variable: " + variable);
    config_.labels("Labels", spec().mutable_labels());
    spec().set_hostname(config_.text("Hostname"));
    spec().set_user(config_.text("User"));
    spec().set_dir(config_.text("WorkingDir"));
    spec().set_tty(config_.flag("Tty"));
    spec().set_open_stdin(config_.flag("OpenStdin"));
    out_.spec.stdin_once = config_.flag("StdinOnce");
    spec().set_stop_signal(config_.text("StopSignal"));
    if (config_.has("StopTimeout"))
      spec().set_stop_grace_ns(std::clamp(config_.integer("StopTimeout"), -kStopTimeoutMax, kStopTimeoutMax) *
                               kSecondNs);
    if (config_.has("Healthcheck")) *spec().mutable_healthcheck() = health_from_json(config_.object("Healthcheck"));
  }

  void read_host() {
    host_.texts("CapAdd", spec().mutable_cap_add());
    host_.texts("CapDrop", spec().mutable_cap_drop());
    host_.texts("GroupAdd", spec().mutable_groups());
    host_.texts("Dns", spec().mutable_dns()->mutable_nameservers());
    host_.texts("DnsSearch", spec().mutable_dns()->mutable_search());
    host_.texts("DnsOptions", spec().mutable_dns()->mutable_options());
    host_.labels("Sysctls", spec().mutable_sysctls());
    spec().set_read_only(host_.flag("ReadonlyRootfs"));
    spec().set_oom_score_adj(host_.integer("OomScoreAdj"));
    if (host_.has("Init")) spec().set_init(host_.flag("Init"));
    for (const std::string& host : host_.texts("ExtraHosts")) {  // "name:ip"
      const auto colon = std::min(host.find(':'), host.size() - 1);
      spec().add_hosts(host.substr(colon + 1) + " " + host.substr(0, colon));
    }
    for (const std::string& option : host_.texts("SecurityOpt")) read_security(option);
    const JsonReader log = host_.object("LogConfig");
    LogDriver& driver = *out_.spec.common.mutable_spec()->mutable_log_driver();
    driver.set_name(log.text("Type"));
    log.labels("Config", driver.mutable_options());
    if (auto fine = check_new_log_options(driver); !fine) host_.complain(fine.refusal().text);
  }

  void read_security(const std::string& option) {
    Privileges& privileges = *spec().mutable_privileges();
    if (const std::optional<bool> is_set = no_new_privileges_of(option))
      privileges.set_no_new_privileges(*is_set);
    else if (option == "seccomp=unconfined" || option == "seccomp:unconfined")
      privileges.set_seccomp_mode("unconfined");
    else if (option.starts_with("seccomp=")) {  // the client has read the file
      privileges.set_seccomp_mode("custom");
      privileges.set_seccomp_profile(option.substr(option.find('=') + 1));
    } else if (option.starts_with("apparmor=") || option.starts_with("apparmor:")) {
      read_apparmor(option.substr(std::string_view{"apparmor="}.size()));
    } else if (!option.starts_with("label")) {
      host_.complain("invalid --security-opt 2: \"" + option + "\"");
    } else if (!option.ends_with("disable")) {
      out_.warnings.push_back("--security-opt " + option + " has no effect: SELinux is not used");
    }
  }
  void read_apparmor(const std::string& profile) {
    Privileges& privileges = *spec().mutable_privileges();
    const bool usual = profile.empty() || profile == "docker-default";
    privileges.set_apparmor_mode(profile == "unconfined" ? "disabled" : usual ? "default" : "custom");
    if (privileges.apparmor_mode() == "custom") privileges.set_apparmor_profile(profile);
  }

  void read_limits() {
    Resources& limits = *out_.spec.common.mutable_spec()->mutable_resources()->mutable_limits();
    limits.set_memory_bytes(host_.integer("Memory"));
    limits.set_nano_cpus(host_.integer("NanoCpus"));
    limits.set_pids(std::max<std::int64_t>(host_.integer("PidsLimit"), 0));
    for (const JsonReader& each : host_.objects("Ulimits")) {
      Ulimit& ulimit = *spec().add_ulimits();
      ulimit.set_name(each.text("Name"));
      ulimit.set_soft(each.integer("Soft"));
      ulimit.set_hard(each.integer("Hard"));
    }
  }

  void read_network() {
    const std::string typed = config_.flag("NetworkDisabled") ? "none" : host_.text("NetworkMode");
    out_.spec.options["NetworkMode"] = typed.empty() ? "default" : typed;
    const std::string mode = typed.empty() || typed == "default" ? std::string{kBridgeNetwork} : typed;
    const JsonReader networking = config_.object("NetworkingConfig");
    const JsonReader endpoints = networking.object("EndpointsConfig");
    std::vector<std::string> names = networking.keys("EndpointsConfig");
    if (config_.flag("NetworkDisabled") || mode.starts_with(kContainerNetwork)) names.clear();
    for (std::string& name : names)
      if (name == "default") name = kBridgeNetwork;
    if (std::find(names.begin(), names.end(), mode) == names.end()) names.insert(names.begin(), mode);
    for (const std::string& name : names) {
      const bool is_default = name == kBridgeNetwork && !endpoints.has(name.c_str());  // as newer clients call it
      add_network(name, endpoints.object(is_default ? "default" : name.c_str()));
    }
    const auto& joined = out_.spec.common.networks();
    refuse_mixed_networks(host_, names, std::any_of(joined.begin(), joined.end(), [](const TaskNetwork& each) {
                            return !is_user_defined(each.network_id()) && !each.chosen().empty();
                          }));
    for (const std::string& link : out_.links) add_link(link);
    const std::string mac = config_.text("MacAddress");
    if (!mac.empty() && !is_mac_address(mac)) config_.complain("invalid MacAddress: " + mac);
    if (!mac.empty() && out_.spec.common.networks(0).mac().empty()) out_.spec.common.mutable_networks(0)->set_mac(mac);
  }
  void add_network(const std::string& name, const JsonReader& endpoint) {
    *out_.spec.common.add_networks() = attachment_from_json(name, endpoint);
    set_endpoint_options(out_.spec, name, endpoint_options_from_json(endpoint));
    for (const std::string& link : endpoint.texts("Links")) add_link(link);
  }
  void add_link(const std::string& link) {
    std::vector<ContainerLink>& all = out_.spec.links;
    if (std::ranges::find(all, link, &ContainerLink::typed) == all.end()) all.push_back(ContainerLink::parse(link));
  }

  const JsonReader config_, host_;
  StandaloneWanted out_;
};

}  // namespace

TaskNetwork attachment_from_json(const std::string& network, const JsonReader& endpoint) {
  TaskNetwork attachment;
  const JsonReader ipam = endpoint.object("IPAMConfig");
  for (const char* family : {"IPv4Address", "IPv6Address"})
    if (const std::string address = ipam.text(family); !address.empty()) attachment.add_chosen(address);
  attachment.set_network_id(network);
  endpoint.texts("Aliases", attachment.mutable_aliases());
  attachment.set_mac(endpoint.text("MacAddress"));
  if (!attachment.mac().empty() && !is_mac_address(attachment.mac()))
    endpoint.complain("invalid MAC address: " + attachment.mac());
  return attachment;
}

nlohmann::json endpoint_options_from_json(const JsonReader& endpoint) {
  nlohmann::json out = nlohmann::json::object();
  Labels options;
  endpoint.labels("DriverOpts", &options);
  for (const Label& option : options) out["DriverOpts"][option.key()] = option.value();
  const std::vector<std::string> addresses = endpoint.object("IPAMConfig").texts("LinkLocalIPs");
  if (!addresses.empty()) out["LinkLocalIPs"] = addresses;
  if (const std::int64_t priority = endpoint.integer("GwPriority"); priority != 0) out["GwPriority"] = priority;
  if (const auto fine = interface_settings(out); !fine) endpoint.complain(fine.refusal().text);
  return out;
}

StandaloneWanted standalone_from_json(const JsonReader& from, const CgroupSupport& cgroups) {
  StandaloneWanted wanted = Reading{from}.run();
  discard_limits(cgroups, wanted);
  const std::string parent = wanted.spec.options.value("CgroupParent", "");
  if (parent.ends_with(".slice") && parent.find('/') == std::string::npos)
    wanted.warnings.push_back("CgroupParent " + parent +
                              " is a cgroup below the daemon's parent, so the limits of systemd's slice do not apply. "
                              "For those, give its path: systemctl show -p ControlGroup " +
                              parent);
  return wanted;
}

}  // namespace skein
