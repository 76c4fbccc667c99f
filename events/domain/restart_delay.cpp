#include "events/domain/restart_delay.h"

#include <algorithm>

#include "events/domain/file_versions.h"
#include "events/domain/task_state.h"

namespace skein::restart_delay {
namespace {

// `docker service` sends the default delay with any other restart flag. A stack has only what its file says.
bool backs_off(const ServiceSpec& spec) {
  const RestartPolicy& policy = spec.task().restart();
  return !policy.has_delay_ns() || (policy.delay_ns() == kDefaultNs && file_versions::stack_of(spec.labels()).empty());
}

// In whole default delays, because the task was logged a moment after it was planned.
std::int64_t wait_before_ns(const Task& task) {
  if (task.start_not_before_ns() <= task.created_at_ns()) return 0;
  const std::int64_t wait_ns = std::min(task.start_not_before_ns() - task.created_at_ns(), kLongestNs);
  return (wait_ns + kDefaultNs / 2) / kDefaultNs * kDefaultNs;
}

}  // namespace

std::int64_t first_ns(const ServiceSpec& spec) {
  const RestartPolicy& policy = spec.task().restart();
  return policy.has_delay_ns() ? policy.delay_ns() : kDefaultNs;
}

std::int64_t after_ns(const ServiceSpec& spec, const Task& ended) {
  const bool ran_well =
      ended.running_since_ns() != 0 && ended.status().at_ns() - ended.running_since_ns() >= kGoodRunNs;
  const TaskState state = ended.status().state();
  const bool was_stopped = state == TASK_SHUTDOWN || (ended.desired() == TASK_SHUTDOWN && !is_terminal(state));
  if (!backs_off(spec) || ran_well || was_stopped) return first_ns(spec);
  return std::clamp(2 * wait_before_ns(ended), kDefaultNs, kLongestNs);
}

std::string error_or_wait(const ServiceSpec& spec, const Task& task) {
  const bool waits = task.desired() == TASK_READY && !is_terminal(task.status().state()) && backs_off(spec) &&
                     wait_before_ns(task) > kDefaultNs;
  if (!waits || !task.status().error().empty()) return task.status().error();
  return "restart delayed by " + std::to_string(wait_before_ns(task) / kSecondNs) + "s after repeated failures";
}

}  // namespace skein::restart_delay
