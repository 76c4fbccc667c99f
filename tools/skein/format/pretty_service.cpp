#include "events/base/text.h"
#include "events/domain/canary.h"
#include "runtime/api/json/enum_names.h"
#include "runtime/api/json/service_spec_json.h"
#include "tools/skein/format/pretty.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

Printable mode_text(const ServiceSpec& spec) {
  if (spec.has_global()) return "Service Mode:\tGlobal\n";
  if (spec.has_replicated())
    return printable("Service Mode:\tReplicated\n Replicas:\t{}\n", spec.replicated().replicas());
  return "Service Mode:\n";
}

Printable update_status_text(const UpdateStatus& status) {
  if (status.state() == UpdateStatus::NONE) return "";
  Printable out = printable("UpdateStatus:\n State:\t\t{}\n", name_of(status.state()));
  if (status.started_at_ns() != 0) out += printable(" Started:\t{}\n", go_time(status.started_at_ns()));
  if (status.completed_at_ns() != 0) out += printable(" Completed:\t{}\n", go_time(status.completed_at_ns()));
  return out + printable(" Message:\t{}\n", status.message());
}

Printable placement_text(const Placement& placement) {
  Printable out = "Placement:\n";
  if (!placement.constraints().empty())
    out += printable(" Constraints:\t[{}]\n", join_text(placement.constraints(), " "));
  std::string spread;
  for (const std::string& each : placement.spread()) spread += (spread.empty() ? "spread=" : " spread=") + each;
  if (!spread.empty()) out += printable(" Preferences:   [{}]\n", spread);
  if (placement.max_replicas() != 0) out += printable(" Max Replicas Per Node:   {}\n", placement.max_replicas());
  return out;
}

Printable update_text(const char* title, const char* order, const UpdateConfig& config) {
  Printable out = printable("{}:\n Parallelism:\t{}\n", title, config.parallelism());
  if (config.delay_ns() != 0) out += printable(" Delay:\t\t{}\n", go_duration(config.delay_ns()));
  out += printable(" On failure:\t{}\n", name_of(config.failure_action()));
  if (config.monitor_ns() != 0) out += printable(" Monitoring Period: {}\n", go_duration(config.monitor_ns()));
  return out +
         printable(" Max failure ratio: {:g}\n {}{}\n", config.max_failure_ratio(), order, name_of(config.order()));
}

Printable container_text(const ContainerSpec& container) {
  Printable out = printable("ContainerSpec:\n Image:\t\t{}\n", container.image());
  if (!container.command().empty()) out += printable(" Command:\t{} \n", join_text(container.command(), " "));
  if (!container.args().empty()) out += printable(" Args:\t\t{} \n", join_text(container.args(), " "));
  if (!container.env().empty()) out += printable(" Env:\t\t{} \n", join_text(container.env(), " "));
  if (!container.dir().empty()) out += printable(" Dir:\t\t{}\n", container.dir());
  if (container.has_init()) out += printable(" Init:\t\t{}\n", container.init());
  if (!container.user().empty()) out += printable(" User: {}\n", container.user());
  return out;
}

Printable mounts_text(const ContainerSpec& container) {
  Printable out;
  for (const Mount& mount : container.mounts())
    out += printable(" Target:\t{}\n  Source:\t{}\n  ReadOnly:\t{}\n  Type:\t\t{}\n", mount.target(), mount.source(),
                     mount.read_only(), name_of(mount.type()));
  return out.empty() ? out : "Mounts:\n" + out;
}

Printable files_text(const char* title, const google::protobuf::RepeatedPtrField<FileReference>& files) {
  Printable out;
  for (const FileReference& file : files)
    if (!file.runtime_target()) out += printable(" Target:\t{}\n  Source:\t{}\n", file.file_name(), file.name());
  return out.empty() ? out : printable("{}:\n{}", title, out);
}

Printable limits_text(const char* title, const Resources& resources) {
  Printable out;
  if (resources.nano_cpus() != 0)
    out += printable("  CPU:\t\t{:g}\n", static_cast<double>(resources.nano_cpus()) / 1e9);
  if (resources.memory_bytes() != 0) out += printable("  Memory:\t{}\n", binary_size(resources.memory_bytes()));
  if (resources.pids() != 0) out += printable("  Pids:\t\t{}\n", resources.pids());
  return out.empty() ? out : printable(" {}:\n{}", title, out);
}

Printable resources_text(const ResourceRequirements& resources) {
  return "Resources:\n" + limits_text("Reservations", resources.reservations()) +
         limits_text("Limits", resources.limits());
}

Printable ports_text(const Endpoint& endpoint) {
  Printable out;
  for (const PortConfig& port : endpoint.ports())
    out += printable(" PublishedPort = {}\n  Protocol = {}\n  TargetPort = {}\n  PublishMode = {}\n",
                     port.published_port(), name_of(port.protocol()), port.target_port(), name_of(port.publish_mode()));
  return out.empty() ? out : "Ports:\n" + out;
}

Printable health_text(const ContainerSpec& container) {
  if (!container.has_healthcheck()) return "";
  const HealthConfig& health = container.healthcheck();
  Printable out = printable(" Healthcheck:\n  Interval = {}\n  Retries = {}\n  StartPeriod =\t{}\n  Timeout =\t{}\n",
                            go_duration(health.interval_ns()), health.retries(), go_duration(health.start_period_ns()),
                            go_duration(health.timeout_ns()));
  if (health.test().empty()) return out;
  out += "  Tests:\n";
  for (const std::string& test : health.test()) out += printable("\t Test = {}\n", test);
  return out;
}

std::string network_name(const control::Answer& answer, const std::string& id) {
  for (const Network& network : answer.networks())
    if (network.id() == id) return network.spec().name();
  return id;
}

Printable pretty_service(const Service& service, const control::Answer& answer) {
  ServiceSpec spec = service.spec();
  insert_defaults(spec);
  const ContainerSpec& container = spec.task().container();
  Printable out = printable("\nID:\t\t{}\nName:\t\t{}\n", service.id(), spec.name());
  if (!spec.labels().empty()) out += "Labels:\n";
  for (const Label& label : spec.labels()) out += printable(" {}={}\n", label.key(), label.value());
  out += mode_text(spec) + update_status_text(canary::status_for_clients(service)) +
         placement_text(spec.task().placement());
  out += update_text("UpdateConfig", "Update order:      ", spec.update());
  out += update_text("RollbackConfig", "Rollback order:    ", spec.rollback());
  out += container_text(container) + mounts_text(container);
  out += files_text("Configs", container.configs()) + files_text("Secrets", container.secrets());
  out += resources_text(spec.task().resources());
  if (!spec.task().networks().empty()) {
    out += "Networks:";
    for (const auto& network : spec.task().networks()) out += " " + network_name(answer, network.target());
    out += " \n";
  }
  const bool dnsrr = service.endpoint().spec().mode() == EndpointSpec::DNSRR;
  out += printable("Endpoint Mode:\t{}\n", dnsrr ? "dnsrr" : "vip");
  return out + ports_text(service.endpoint()) + health_text(container);
}

}  // namespace

Printable pretty_services(const control::Answer& answer) {
  Printable out;
  for (const Service& service : answer.services()) out += pretty_service(service, answer) + "\n";
  return out;
}

}  // namespace skein::cli
