#include "actors/plan/service/restart.h"

#include <algorithm>
#include <string_view>
#include <unordered_map>

#include "events/domain/service.h"

namespace skein::plan {
namespace {

std::uint64_t restarts_in_window(const Service& service, const Slot& slot, std::int64_t now_ns) {
  const std::int64_t window = service.spec().task().restart().window_ns();
  const std::int64_t since = window > 0 ? now_ns - window : 0;
  const auto is_inside = [since](const SlotRestart& each) { return each.next->created_at_ns() >= since; };
  return static_cast<std::uint64_t>(std::ranges::count_if(latest_restarts(service, slot), is_inside));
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

std::vector<SlotRestart> latest_restarts(const Service& service, const Slot& slot) {
  const std::uint64_t attempts = service.spec().task().restart().max_attempts();
  if (attempts == 0) return {};
  std::unordered_map<std::string_view, const Task*> ended_by_id;  // for look-up only
  for (const TaskWithSpec& entry : slot.tasks)
    if (ended_by_itself(*entry.task)) ended_by_id.emplace(entry.task->id(), entry.task);
  std::vector<SlotRestart> found;
  for (const TaskWithSpec& entry : slot.tasks) {
    const bool counts = service::is_job(service.spec()) || entry.task->spec_version() == service.spec_version();
    const auto before = ended_by_id.find(entry.task->replaces());
    if (counts && before != ended_by_id.end() && found.size() < attempts) found.push_back({before->second, entry.task});
  }
  return found;
}

bool may_restart(const Service& service, const Slot& slot, const Task& ended, std::int64_t now_ns) {
  const RestartPolicy& policy = service.spec().task().restart();
  if (!condition_holds(service.spec(), ended)) return false;
  return policy.max_attempts() == 0 || restarts_in_window(service, slot, now_ns) < policy.max_attempts();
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
