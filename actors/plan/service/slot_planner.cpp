#include "actors/plan/service/slot_planner.h"

#include "actors/plan/service/roll_out.h"
#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"

namespace skein::plan {

bool SlotPlanner::suits(const Service& service) {
  return !service::is_global(service.spec()) && !service.canary().active();
}

SlotPlanner::SlotPlanner(const Service& service, const std::vector<TaskWithSpec>& tasks)
    : run_{service.job_status().iteration()},
      past_desired_{service::cron_of(service.spec()) ? TASK_SHUTDOWN : TASK_REMOVE} {
  for (const TaskWithSpec& entry : tasks) add(entry);
}

// No plan reads or changes such a task.
bool SlotPlanner::is_of_past_run(const Task& task) const {
  return task.job_iteration() != run_ && ended(task) && task.desired() >= past_desired_;
}

void SlotPlanner::add(const TaskWithSpec& entry) {
  if (is_of_past_run(*entry.task)) return;
  tasks_[entry.task->slot()].push_back(entry);
  open(entry.task->slot());
}

void SlotPlanner::remove(const Task& task) {
  if (is_of_past_run(task)) return;
  std::vector<TaskWithSpec>& of_slot = tasks_.at(task.slot());
  std::erase_if(of_slot, [&task](const TaskWithSpec& entry) { return entry.task == &task; });
  open(task.slot());
  if (!of_slot.empty()) return;
  tasks_.erase(task.slot());
  open_.erase(task.slot());
}

void SlotPlanner::open(std::uint64_t slot) {
  open_.insert(slot);
  outdated_.erase(slot);
  if (slot < is_steady_.size()) is_steady_[slot] = 0;
}

void SlotPlanner::close(const SteadySlot& steady) {
  open_.erase(steady.slot);
  if (steady.is_outdated) outdated_.insert(steady.slot);
  if (steady.slot >= is_steady_.size()) is_steady_.resize(steady.slot + 1);
  is_steady_[steady.slot] = 1;
}

std::optional<ReconcilePlan> SlotPlanner::plan(ReconcileInput& input) {
  LeftOutSlots& left_out = input.left_out.emplace(LeftOutSlots{tasks_.size(), is_steady_});
  const auto include = [&](std::uint64_t slot) {
    const std::vector<TaskWithSpec>& of_slot = tasks_.at(slot);
    input.tasks.insert(input.tasks.end(), of_slot.begin(), of_slot.end());
    --left_out.count;
  };
  for (const std::uint64_t slot : open_) include(slot);
  // A roll-out takes them in the order of their numbers; with a parallelism of 0, all at once.
  const std::uint64_t parallelism = policy_of(*input.service).parallelism();
  for (std::uint64_t included = 0; const std::uint64_t slot : outdated_) {
    include(slot);
    if (++included == parallelism) break;
  }
  ReconcilePlan plan = reconcile(input);
  input.left_out.reset();
  for (const SteadySlot& steady : plan.steady) close(steady);
  // The share of failures and the end of the monitor period follow from all slots.
  const bool may_monitor = under_way(*input.service) && outdated_.empty() && plan.look_again_at_ns != 0;
  if (plan.needs_all_slots || plan.progress || may_monitor) return std::nullopt;
  return plan;
}

}  // namespace skein::plan
