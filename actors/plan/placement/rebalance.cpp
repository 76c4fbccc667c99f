#include "actors/plan/placement/rebalance.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "actors/plan/placement/spread_counts.h"
#include "events/domain/service_dirty.h"

namespace skein::plan {
namespace {

// The one task of a slot in which all is well; else nullptr.
const Task* settled(const Slot& slot) {
  const Task* only = nullptr;
  for (const TaskWithSpec& entry : slot.tasks) {
    if (!live(*entry.task)) continue;
    if (only != nullptr || !running(*entry.task)) return nullptr;
    only = entry.task;
  }
  return only;
}

// When the service's tasks last changed: a move that found no room is a change, too.
std::int64_t last_change(const std::vector<Slot>& slots) {
  std::int64_t at = 0;
  for (const Slot& slot : slots)
    for (const TaskWithSpec& entry : slot.tasks)
      at = std::max({at, entry.task->created_at_ns(), entry.task->running_since_ns()});
  return at;
}

// Was it tried to move this task, or was it itself moved to where its predecessor was?
bool tried(const Service& service, const Slot& slot, const Task& task) {
  return std::any_of(slot.tasks.begin(), slot.tasks.end(), [&](const TaskWithSpec& entry) {
    const Task& other = *entry.task;
    const auto since_update = [&](const Task& moved) { return moved.spec_version() == service.spec_version(); };
    if (other.replaces() == task.id()) return since_update(other);
    const bool was_well = other.status().state() == TASK_SHUTDOWN && other.running_since_ns() != 0;
    return task.replaces() == other.id() && since_update(task) && was_well && other.node_id() == task.node_id() &&
           !tasks_dirty(*entry.spec, service);  // else it was the update that replaced it
  });
}

}  // namespace

Move choose_move(const Service& service, const std::vector<Slot>& slots, const std::vector<const Node*>& homes,
                 const FindNode& find_node, std::int64_t now_ns) {
  if (homes.size() < 2) return {};
  std::map<std::string, SpreadCounts::NodeSlots> by_node;
  for (const Node* home : homes) by_node[home->id()] = {.node = home, .takes_tasks = true};
  std::vector<std::pair<const Slot*, const Task*>> movable;
  for (const Slot& slot : slots) {
    if (slot.tasks.empty()) continue;
    const Task* task = settled(slot);
    if (task == nullptr) return {};
    SpreadCounts::NodeSlots& there = by_node[task->node_id()];
    if (there.node == nullptr) there.node = find_node(task->node_id());
    there.slots.push_back(slot.key.slot);
    movable.emplace_back(&slot, task);
  }
  SpreadCounts counts{service.spec().task().placement()};
  for (auto& [id, node] : by_node) counts.add(id, std::move(node));
  const std::set<std::string> crowded = counts.crowded_nodes();
  const auto found = std::find_if(movable.rbegin(), movable.rend(), [&](const auto& item) {
    return crowded.contains(item.second->node_id()) && !tried(service, *item.first, *item.second);
  });
  if (found == movable.rend()) return {};
  const std::int64_t calm_at = last_change(slots) + kCalm_ns;
  if (now_ns < calm_at) return {nullptr, {}, calm_at};
  return {found->second, found->first->key, 0};
}

}  // namespace skein::plan
