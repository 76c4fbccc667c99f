#include "actors/plan/container/restart_policy.h"

#include <algorithm>

namespace skein::plan {
namespace {

constexpr std::int64_t kRestartDelayMaxMs = 60'000;
constexpr std::int64_t kLongRunNs = 10'000'000'000;  // after a longer run, the delay is the shortest again

}  // namespace

// Preparing a container clears its time of start. With a count above 0, its policy did that.
bool restarts_with_daemon(const LifecycleFacts& container) {
  const RestartRule& rule = container.policy.restart;
  if (container.is_set_aside || container.processes == Processes::running) return false;
  // An attach prepares a container, too. That must not repeat a job that has succeeded.
  const bool was_restarting = container.restart.count > 0 || (container.ran_before && rule.name != "on-failure");
  if (!container.has_started) return was_restarting && !container.restart.stopped_by_hand && rule.is_set();
  return rule.name == "always" || rule.restarts(container.restart, container.exit_code);
}

std::int64_t next_restart_delay_ms(std::int64_t before_ms, std::int64_t ran_ns) {
  if (before_ms == 0 || ran_ns >= kLongRunNs) return kRestartDelayMinMs;
  return std::min(before_ms * 2, kRestartDelayMaxMs);
}

}  // namespace skein::plan
