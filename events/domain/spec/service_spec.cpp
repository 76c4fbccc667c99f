#include "events/domain/spec/service_spec.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <string>
#include <utility>

#include "events/base/ascii.h"
#include "events/domain/service.h"
#include "events/domain/spec/canary_labels.h"
#include "events/domain/spec/constraint_expression.h"
#include "events/domain/spec/container_spec.h"
#include "events/domain/spec/object_limits.h"
#include "events/domain/spec/skein_labels.h"

namespace skein::service {
namespace {

constexpr std::uint32_t kPortMax = 65535;
constexpr std::uint32_t kConstraintsMax = 1000;  // bounds what a spec can make the scheduler do
constexpr int kArgumentsMax = 100'000;           // about as many as Linux passes to a program

// 0.0005 as Go's %g prints it.
std::string as_cpus(std::int64_t nano) {
  char text[32];
  const auto [end, error] = std::to_chars(text, text + sizeof text, static_cast<double>(nano) / 1e9);
  return error == std::errc{} ? std::string(text, end) : std::to_string(nano) + "e-9";
}

Result<void> validate_resources(const Resources& resources) {
  if (resources.nano_cpus() != 0 && resources.nano_cpus() < kNanoCpusMin)
    return invalid("invalid cpu value " + as_cpus(resources.nano_cpus()) + ": Must be at least 0.001");
  if (resources.memory_bytes() != 0 && resources.memory_bytes() < kMemoryBytesMin)
    return invalid("invalid memory value " + std::to_string(resources.memory_bytes()) + ": Must be at least 4MiB");
  if (resources.pids() < 0)
    return invalid("invalid pids value " + std::to_string(resources.pids()) + ": Must not be negative");
  for (const GenericResource& resource : resources.generic())
    if (resource.kind().empty() || !resource.name().empty() || resource.count() < 0)
      return invalid("invalid argument for resource " + resource.kind());
  return {};
}

Result<void> validate_restart(const RestartPolicy& policy) {
  if (policy.delay_ns() < 0) return invalid("TaskSpec: restart-delay cannot be negative");
  if (policy.window_ns() < 0) return invalid("TaskSpec: restart-window cannot be negative");
  if (!RestartPolicy::Condition_IsValid(policy.condition())) return invalid("invalid RestartPolicy: unknown condition");
  return {};
}

Result<void> validate_placement(const Placement& placement) {
  if (static_cast<std::uint32_t>(placement.constraints_size()) > kConstraintsMax)
    return invalid("too many placement constraints: " + std::to_string(placement.constraints_size()) +
                   "; a service has at most " + std::to_string(kConstraintsMax));
  for (const std::string& text : placement.constraints())
    if (auto expression = constraint::parse(text); !expression) return expression.refusal();
  if (placement.spread_size() > kSpreadLevelsMax)
    return invalid("too many placement preferences: " + std::to_string(placement.spread_size()) +
                   "; a service has at most " + std::to_string(kSpreadLevelsMax));
  for (const std::string& descriptor : placement.spread())
    if (descriptor.empty()) return invalid("invalid placement preference: spread needs a descriptor");
  return {};
}

Result<void> validate_argument_count(const ContainerSpec& container) {
  const int count = container.command_size() + container.args_size() + container.healthcheck().test_size();
  if (count <= kArgumentsMax) return {};
  return invalid("too many arguments: " + std::to_string(count) + "; a service has at most " +
                 std::to_string(kArgumentsMax));
}

Result<void> validate_task(const TaskSpec& task) {
  if (auto valid = validate_argument_count(task.container()); !valid) return valid;
  if (auto valid = validate_resources(task.resources().limits()); !valid) return valid;
  if (auto valid = validate_resources(task.resources().reservations()); !valid) return valid;
  if (auto valid = validate_restart(task.restart()); !valid) return valid;
  if (auto valid = validate_placement(task.placement()); !valid) return valid;
  if (auto valid = validate_references(task.container()); !valid) return valid;
  if (!task.runtime().empty() && task.runtime() != "container")
    return Refusal{Errc::unimplemented, "RuntimeSpec: unimplemented runtime in service spec"};
  if (!task.has_container()) return invalid("ContainerSpec: missing in service spec");
  return validate_container(task.container());
}

// A negative number given to an unsigned field arrives as a huge one.
bool negative(std::uint64_t number) { return static_cast<std::int64_t>(number) < 0; }

Result<void> check_replicas(std::uint64_t replicas) {
  if (replicas <= kReplicasMax) return {};
  return invalid("too many replicas: " + std::to_string(replicas) + "; a service has at most " +
                 std::to_string(kReplicasMax));
}

Result<void> validate_mode(const ServiceSpec& spec) {
  if (negative(spec.replicated().replicas())) return invalid("Number of replicas must be non-negative");
  if (negative(spec.replicated_job().max_concurrent())) return invalid("Maximum concurrent jobs must not be negative");
  if (negative(spec.replicated_job().total_completions())) return invalid("Total completed jobs must not be negative");
  return check_replicas(replicas_of(spec));
}

// By each kind of content first: its refusal says more than the size of the whole.
Result<void> validate_size(const ServiceSpec& spec) {
  const ContainerSpec& container = spec.task().container();
  if (auto valid = check_labels(spec.labels()); !valid) return valid;
  if (auto valid = check_labels(container.labels()); !valid) return valid;
  if (auto valid = check_environment(container.env()); !valid) return valid;
  if (const std::size_t bytes = spec.ByteSizeLong(); bytes > kServiceSpecBytesMax)
    return invalid("service spec too large: " + std::to_string(bytes) + " bytes; the limit is " +
                   std::to_string(kServiceSpecBytesMax) + " bytes");
  return {};
}

Result<void> validate_update(const UpdateConfig& update) {
  if (update.delay_ns() < 0) return invalid("TaskSpec: update-delay cannot be negative");
  if (update.monitor_ns() < 0) return invalid("TaskSpec: update-monitor cannot be negative");
  // Written so that NaN is refused as well.
  if (!(update.max_failure_ratio() >= 0 && update.max_failure_ratio() <= 1))
    return invalid("TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1");
  if (!UpdateConfig::FailureAction_IsValid(update.failure_action()))
    return invalid("unrecognized update failure action");
  if (!UpdateConfig::Order_IsValid(update.order())) return invalid("unrecognized update order");
  return {};
}

Result<void> validate_updates(const ServiceSpec& spec) {
  if (is_job(spec)) {
    if (spec.has_update()) return invalid("Jobs may not have an update config");
    return {};
  }
  if (auto valid = validate_update(spec.update()); !valid) return valid;
  return validate_update(spec.rollback());  // its action "rollback" pauses, as in Swarm
}

Result<void> validate_port(const PortConfig& port) {
  if (!PortConfig::Protocol_IsValid(port.protocol())) return invalid("EndpointSpec: unknown port protocol");
  if (!PortConfig::PublishMode_IsValid(port.publish_mode())) return invalid("EndpointSpec: unknown publish mode");
  if (port.target_port() == 0 || port.target_port() > kPortMax)
    return invalid("EndpointSpec: invalid target port " + std::to_string(port.target_port()));
  if (port.published_port() > kPortMax)
    return invalid("EndpointSpec: invalid published port " + std::to_string(port.published_port()));
  return {};
}

Result<void> validate_endpoint(const EndpointSpec& endpoint) {
  if (!EndpointSpec::Mode_IsValid(endpoint.mode())) return invalid("EndpointSpec: unknown mode");
  std::set<std::pair<std::uint32_t, int>> published;
  for (const PortConfig& port : endpoint.ports()) {
    if (endpoint.mode() == EndpointSpec::DNSRR && port.publish_mode() == PortConfig::INGRESS)
      return invalid("EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
    if (auto valid = validate_port(port); !valid) return valid;
    if (port.published_port() == 0) continue;  // chosen later, so it clashes with none
    if (!published.emplace(port.published_port(), port.protocol()).second)
      return invalid("EndpointSpec: duplicate published ports provided");
  }
  return {};
}

}  // namespace

bool is_dns_name(std::string_view name) {
  // ^[a-zA-Z0-9](?:[-_]*[A-Za-z0-9]+)*$ : such characters only, and no mark at either end.
  return !name.empty() && is_alphanumeric(name.front()) && is_alphanumeric(name.back()) &&
         std::all_of(name.begin(), name.end(), [](char c) { return is_alphanumeric(c) || c == '-' || c == '_'; });
}

Result<void> validate_name(std::string_view name) {
  if (name.empty()) return invalid("meta: name must be provided");
  if (!is_dns_name(name)) return invalid("name must be valid as a DNS name component");
  if (name.size() > kNameBytesMax) return invalid("name must be 63 characters or fewer");
  return {};
}

std::uint64_t replicas_of(const ServiceSpec& spec) {
  if (spec.has_replicated_job())
    return std::max(spec.replicated_job().max_concurrent(), spec.replicated_job().total_completions());
  return spec.replicated().replicas();
}

Result<void> validate(const ServiceSpec& spec) {
  if (auto valid = validate_name(spec.name()); !valid) return valid;
  if (auto valid = validate_size(spec); !valid) return valid;
  if (auto valid = validate_task(spec.task()); !valid) return valid;
  if (auto valid = validate_mode(spec); !valid) return valid;
  if (auto valid = validate_updates(spec); !valid) return valid;
  if (auto valid = validate_skein_labels(spec); !valid) return valid;
  if (auto valid = canary::validate_labels(spec); !valid) return valid;
  return validate_endpoint(spec.endpoint());
}

}  // namespace skein::service
