#include "actors/plan/service/slot_planner.h"

#include <algorithm>

#include "actors/plan/service/roll_out.h"
#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"

namespace skein::plan {

bool SlotPlanner::suits(const Service& service) {
  return !(service::is_global(service.spec()) && service::is_rebalanced(service.spec())) && !service.canary().active();
}

SlotPlanner::SlotPlanner(const Service& service, const std::vector<TaskWithSpec>& tasks,
                         const std::vector<const Node*>& nodes)
    : is_global_{service::is_global(service.spec())},
      run_{service.job_status().iteration()},
      past_desired_{service::cron_of(service.spec()) ? TASK_SHUTDOWN : TASK_REMOVE} {
  for (const TaskWithSpec& entry : tasks) add(entry);
  for (const Node* node : nodes) node_changed(node->id());
}

// No plan reads or changes such a task.
bool SlotPlanner::is_of_past_run(const Task& task) const {
  return task.job_iteration() != run_ && ended(task) && task.desired() >= past_desired_;
}

void SlotPlanner::add(const TaskWithSpec& entry) {
  if (is_of_past_run(*entry.task)) return;
  const SlotKey key = key_of(*entry.task);
  tasks_[key].push_back(entry);
  vacant_.erase(key.node);
  open(key);
}

void SlotPlanner::remove(const Task& task) {
  if (is_of_past_run(task)) return;
  const SlotKey key = key_of(task);
  std::vector<TaskWithSpec>& of_slot = tasks_.at(key);
  std::erase_if(of_slot, [&task](const TaskWithSpec& entry) { return entry.task == &task; });
  open(key);
  if (!of_slot.empty()) return;
  tasks_.erase(key);
  open_.erase(key);
  if (is_global_) vacant_.insert(key.node);
}

void SlotPlanner::node_changed(const std::string& id) {
  if (!is_global_) return (void)changed_nodes_.insert(id);
  if (const SlotKey key{0, id}; tasks_.contains(key)) return open(key);
  vacant_.insert(id);
}

// A node that is down stays, because the end of its failover delay is part of the plan.
void SlotPlanner::forget_unfit_nodes(const ReconcileInput& input, const ReconcilePlan& plan) {
  std::erase_if(vacant_, [&input](const std::string& id) {
    const Node* node = input.find_node(id);
    return node == nullptr || node->status().state() != NodeStatus::DOWN;
  });
  for (const NewTask& task : plan.new_tasks)
    if (!tasks_.contains(task.key)) vacant_.insert(task.key.node);
}

void SlotPlanner::open_slots_on_changed_nodes() {
  if (changed_nodes_.empty()) return;
  const auto is_affected = [this](const TaskWithSpec& entry) { return changed_nodes_.contains(entry.task->node_id()); };
  for (const auto& [key, of_slot] : tasks_)
    if (std::ranges::any_of(of_slot, is_affected)) open(key);
  changed_nodes_.clear();
}

void SlotPlanner::open(const SlotKey& key) {
  open_.insert(key);
  outdated_.erase(key);
  if (key.slot < is_steady_.size()) is_steady_[key.slot] = 0;
}

void SlotPlanner::close(const SteadySlot& steady) {
  open_.erase(steady.key);
  if (steady.is_outdated) outdated_.insert(steady.key);
  if (steady.key.slot >= is_steady_.size()) is_steady_.resize(steady.key.slot + 1);
  is_steady_[steady.key.slot] = 1;
}

std::optional<ReconcilePlan> SlotPlanner::plan(ReconcileInput& input) {
  open_slots_on_changed_nodes();
  LeftOutSlots& left_out = input.left_out.emplace(LeftOutSlots{tasks_.size(), is_steady_});
  std::set<std::string_view> node_ids{vacant_.begin(), vacant_.end()};
  const auto include = [&](const SlotKey& key) {
    const std::vector<TaskWithSpec>& of_slot = tasks_.at(key);
    input.tasks.insert(input.tasks.end(), of_slot.begin(), of_slot.end());
    if (is_global_) node_ids.insert(key.node);
    --left_out.count;
  };
  for (const SlotKey& key : open_) include(key);
  // A roll-out takes them in the order of their keys; with a parallelism of 0, all at once.
  const std::uint64_t parallelism = policy_of(*input.service).parallelism();
  for (std::uint64_t included = 0; const SlotKey& key : outdated_) {
    include(key);
    if (++included == parallelism) break;
  }
  if (is_global_) input.nodes.clear();
  for (const std::string_view id : node_ids)
    if (const Node* node = input.find_node(id)) input.nodes.push_back(node);
  ReconcilePlan plan = reconcile(input);
  input.left_out.reset();
  for (const SteadySlot& steady : plan.steady) close(steady);
  // The share of failures and the end of the monitor period follow from all slots.
  const bool may_monitor = under_way(*input.service) && outdated_.empty() && plan.look_again_at_ns != 0;
  if (plan.needs_all_slots || plan.progress || may_monitor) return std::nullopt;
  if (is_global_) forget_unfit_nodes(input, plan);
  return plan;
}

}  // namespace skein::plan
