#include <algorithm>

#include "actors/plan/service/reconciler.h"

namespace skein::plan {

void Reconciler::find_steady_slots() {
  if (ends_tasks_outside_slots_) return;  // the next plans must see them until that is logged
  for (const Slot& slot : slots_) {
    const auto is_over = [](const TaskWithSpec& entry) { return !wanted(*entry.task) && ended(*entry.task); };
    const auto holder = std::ranges::find_if_not(slot.tasks, is_over);
    if (holder == slot.tasks.end() || !std::all_of(holder + 1, slot.tasks.end(), is_over)) continue;
    if (!replicated() && home_of(*holder->task, in_.find_node) != Home::good) continue;
    if (job() ? has_completed(slot, *holder) : runs_steadily(slot, *holder))
      plan_.steady.push_back({slot.key, dirty_(*holder) && !is_on_paused_node(slot)});
  }
}

// Tasks of an earlier spec must stay in the input: slots_wanted() reads the size of the run from them.
bool Reconciler::has_completed(const Slot& slot, const TaskWithSpec& holder) const {
  const auto is_current = [this](const TaskWithSpec& b) { return b.spec->version() == in_.service->spec_version(); };
  return &holder == &slot.tasks.front() && done(*holder.task) && done_for_good(slot) &&
         std::ranges::all_of(slot.tasks, is_current);
}

bool Reconciler::runs_steadily(const Slot& slot, const TaskWithSpec& holder) const {
  const Service& service = *in_.service;
  const Task& task = *holder.task;
  // find_node_ would hide that a node is down during the failover delay.
  if (!running(task) || task.desired() != up() || home_of(task, in_.find_node) != Home::good || displaced(holder))
    return false;
  if (!dirty_(holder) && !under_way(service)) return true;
  const auto has_failed = [&](const TaskWithSpec& b) {
    return plan::is_new(service, *b.task) && ended_by_itself(*b.task);
  };
  const bool rests = plan::is_new(service, task) && in_.now_ns < task.running_since_ns() + rest_ns(service, task);
  return !rests && std::ranges::none_of(slot.tasks, has_failed);
}

}  // namespace skein::plan
