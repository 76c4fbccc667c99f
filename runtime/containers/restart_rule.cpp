#include "runtime/containers/restart_rule.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "runtime/containers/oci/run_options.h"
#include "runtime/containers/standalone_containers.h"

namespace skein {
namespace {

constexpr std::int64_t kDelayMaxMs = 60'000;
constexpr std::int64_t kLongRunNs = 10'000'000'000;  // a container that ran longer begins with the shortest delay again

Refusal bad_policy(const std::string& text) { return {Errc::invalid, "invalid restart policy: " + text}; }

}  // namespace

RestartRule restart_rule(const AssignedTask& task) {
  const nlohmann::json policy = run_options(task).value("RestartPolicy", nlohmann::json::object());
  return {policy.value("Name", ""), policy.value("MaximumRetryCount", std::int64_t{0})};
}

nlohmann::json to_json(const RestartRule& rule) { return {{"Name", rule.name}, {"MaximumRetryCount", rule.tries_max}}; }

Result<void> check(const RestartRule& rule, bool removed) {
  const std::string& name = rule.name;
  const bool restarts = name == "always" || name == "unless-stopped" || name == "on-failure";
  if (!restarts && !name.empty() && name != "no")
    return bad_policy("unknown policy '" + name + "'; use one of 'no', 'always', 'on-failure', or 'unless-stopped'");
  if (rule.tries_max != 0 && name != "on-failure")
    return bad_policy("maximum retry count can only be used with 'on-failure'");
  if (rule.tries_max < 0) return bad_policy("maximum retry count cannot be negative");
  if (restarts && removed) return Refusal{Errc::invalid, "can't create 'AutoRemove' container with restart policy"};
  return {};
}

bool restarts_after_end(const ContainerRecord& container) {
  if (!is_standalone(container) || container.restart.stopped_by_hand || container.started.ns == 0) return false;
  const RestartRule rule = restart_rule(*container.task);
  if (rule.name == "always" || rule.name == "unless-stopped") return true;
  const bool may_try = rule.tries_max == 0 || container.restart.count < static_cast<std::uint64_t>(rule.tries_max);
  return rule.name == "on-failure" && container.exit_code != 0 && may_try;
}

bool has_unfinished_restart(const ContainerRecord& container) {
  if (!is_standalone(container) || container.started.ns != 0) return false;
  const std::string name = restart_rule(*container.task).name;
  return container.restart.count > 0 && !container.restart.stopped_by_hand && !name.empty() && name != "no";
}

bool restarts_with_daemon(const ContainerRecord& container) {
  if (has_unfinished_restart(container)) return true;
  if (!is_standalone(container) || container.started.ns == 0) return false;
  return restart_rule(*container.task).name == "always" || restarts_after_end(container);
}

std::int64_t next_restart_delay_ms(std::int64_t before_ms, std::int64_t ran_ns) {
  if (before_ms == 0 || ran_ns >= kLongRunNs) return kRestartDelayMinMs;
  return std::min(before_ms * 2, kDelayMaxMs);
}

}  // namespace skein
