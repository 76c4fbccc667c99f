#include "actors/plan/service/restart.h"

#include <algorithm>

#include "events/domain/service.h"

namespace skein::plan {
namespace {

const Task* find(const Slot& slot, const std::string& id) {
  for (const TaskWithSpec& entry : slot.tasks)
    if (entry.task->id() == id) return entry.task;
  return nullptr;
}

// Restarts so far: tasks of this spec (a job: of this run) in the slot that replaced one that had ended by itself,
// inside the window. One whose predecessor is no longer shown need not count: then as many as are allowed came after it
// (retention.h).
std::uint64_t restarts(const Service& service, const Slot& slot, std::int64_t now_ns) {
  const std::int64_t window = service.spec().task().restart().window_ns();
  const std::int64_t since = window > 0 ? now_ns - window : 0;
  return static_cast<std::uint64_t>(std::count_if(slot.tasks.begin(), slot.tasks.end(), [&](const TaskWithSpec& entry) {
    const Task* before = find(slot, entry.task->replaces());
    const bool counts = service::is_job(service.spec()) || entry.task->spec_version() == service.spec_version();
    return counts && entry.task->created_at_ns() >= since && before != nullptr && ended_by_itself(*before);
  }));
}

// A job that completed is done, whatever the policy says.
bool condition_holds(const ServiceSpec& spec, const Task& ended) {
  const RestartPolicy::Condition condition = spec.task().restart().condition();
  if (condition == RestartPolicy::NONE) return false;
  const bool always = condition == RestartPolicy::ANY && !service::is_job(spec);
  return always || ended.status().state() != TASK_COMPLETE;
}

// On a node that is there, and not known to have ended.
bool may_still_run(const Task& task, const FindNode& find_node) {
  return !ended(task) && task.status().state() >= TASK_ASSIGNED && home_of(task, find_node) != Home::lost;
}

}  // namespace

bool may_restart(const Service& service, const Slot& slot, const Task& ended, std::int64_t now_ns) {
  const RestartPolicy& policy = service.spec().task().restart();
  if (!condition_holds(service.spec(), ended)) return false;
  return policy.max_attempts() == 0 || restarts(service, slot, now_ns) < policy.max_attempts();
}

std::int64_t restart_delay_ns(const ServiceSpec& spec) {
  const RestartPolicy& policy = spec.task().restart();
  return policy.has_delay_ns() ? policy.delay_ns() : kRestartDelayDefault_ns;
}

Promotion promotion(const Slot& slot, const Task& held, const FindNode& find_node, std::int64_t now_ns) {
  if (now_ns < held.start_not_before_ns()) return {false, held.start_not_before_ns()};
  const bool alone = std::none_of(slot.tasks.begin(), slot.tasks.end(), [&](const TaskWithSpec& entry) {
    const Task& other = *entry.task;
    const bool leaves = other.id() == held.replaces() || !wanted(other);
    return leaves && may_still_run(other, find_node);
  });
  if (alone) return {true, 0};
  const std::int64_t give_up = std::max(held.created_at_ns(), held.updated_at_ns()) + kOldTaskWait_ns;
  return now_ns >= give_up ? Promotion{true, 0} : Promotion{false, give_up};
}

Promotion promotion_with_volumes(const Slot& slot, const Task& held, const FindNode& find_node, std::int64_t now_ns) {
  if (held.status().state() < TASK_ASSIGNED) return {};
  const bool shares_node = std::ranges::any_of(slot.tasks, [&](const TaskWithSpec& entry) {
    return entry.task != &held && entry.task->node_id() == held.node_id() && !ended(*entry.task);
  });
  return shares_node ? Promotion{} : promotion(slot, held, find_node, now_ns);
}

}  // namespace skein::plan
