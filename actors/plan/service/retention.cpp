#include "actors/plan/service/retention.h"

#include <algorithm>
#include <set>

#include "actors/plan/service/restart.h"
#include "actors/plan/service/roll_out.h"

namespace skein::plan {
namespace {

std::int64_t limit_of(const Service* service, std::int64_t history_limit) {
  if (service == nullptr || history_limit < 0) return history_limit;
  const auto attempts = static_cast<std::int64_t>(service->spec().task().restart().max_attempts());
  return attempts > 0 ? std::max(history_limit, attempts + 1) : history_limit;
}

// The planner reads off a task that ended how its slot ended (the newest), and when the roll-out under way came to it.
bool is_needed(const Task& task, const Slot& slot, const Service& service) {
  const auto first_new = std::find_if(slot.tasks.rbegin(), slot.tasks.rend(),
                                      [&](const TaskWithSpec& entry) { return is_new(service, *entry.task); });
  const bool tells_when = under_way(service) && first_new != slot.tasks.rend() && first_new->task == &task;
  return tells_when || slot.tasks.front().task == &task;
}

std::set<const Task*> tasks_of_attempts(const Slot& slot, const Service& service) {
  std::set<const Task*> tasks;
  for (const SlotRestart& restart : latest_restarts(service, slot)) tasks.insert({restart.ended, restart.next});
  return tasks;
}

}  // namespace

bool removable(const Task& task) {
  const TaskState state = task.status().state();
  return task.desired() == TASK_REMOVE && (state < TASK_ASSIGNED || state >= TASK_COMPLETE);
}

std::vector<std::string> to_reap(const Slot& slot, const Service* service, std::int64_t history_limit) {
  std::vector<std::string> ids;
  std::int64_t surplus = static_cast<std::int64_t>(slot.tasks.size()) - limit_of(service, history_limit);
  if (history_limit < 0) surplus = 0;
  const auto attempts = service != nullptr && surplus > 0 ? tasks_of_attempts(slot, *service) : std::set<const Task*>{};
  for (auto entry = slot.tasks.rbegin(); entry != slot.tasks.rend(); ++entry) {  // oldest first
    const Task& task = *entry->task;
    const bool history = !wanted(task) && (ended(task) || task.status().state() < TASK_ASSIGNED);
    const bool too_many =
        history && surplus > 0 && !attempts.contains(&task) && !(service != nullptr && is_needed(task, slot, *service));
    if (!removable(task) && !too_many) continue;
    ids.push_back(task.id());
    --surplus;
  }
  return ids;
}

}  // namespace skein::plan
