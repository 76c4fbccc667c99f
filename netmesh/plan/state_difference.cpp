#include "netmesh/plan/state_difference.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

namespace skein::mesh {
namespace {

const MeshTask* find_task(const NetworkState& state, std::string_view id) {
  const auto found = std::partition_point(state.tasks().begin(), state.tasks().end(),
                                          [id](const MeshTask& task) { return task.id() < id; });
  return found != state.tasks().end() && found->id() == id ? &*found : nullptr;
}

ChangedTasks all_tasks(const NetworkState* before, const NetworkState* after) {
  std::map<std::string_view, ChangedTask> by_id;
  if (before != nullptr)
    for (const MeshTask& task : before->tasks()) by_id[task.id()].before = &task;
  if (after != nullptr)
    for (const MeshTask& task : after->tasks()) by_id[task.id()].after = &task;
  ChangedTasks all;
  all.reserve(by_id.size());
  for (const auto& [id, task] : by_id) all.push_back(task);
  return all;
}

}  // namespace

bool is_step_from(const NetworkState* known, const WantedNetwork& wanted) {
  return known != nullptr && wanted.state != nullptr && wanted.step.from.lock().get() == known &&
         std::ranges::none_of(wanted.step.changes, &NetworkChanges::complete);
}

ChangedTasks changed_tasks(const NetworkState* known, const WantedNetwork& wanted) {
  if (known == wanted.state.get()) return {};
  if (!is_step_from(known, wanted)) return all_tasks(known, wanted.state.get());
  std::set<std::string_view> ids;
  for (const auto& changes : wanted.step.changes) {
    for (const MeshTask& task : changes->tasks()) ids.insert(task.id());
    ids.insert(changes->tasks_gone().begin(), changes->tasks_gone().end());
  }
  ChangedTasks changed;
  for (const std::string_view id : ids) {
    const ChangedTask task{find_task(*known, id), find_task(*wanted.state, id)};
    if (task.before != nullptr || task.after != nullptr) changed.push_back(task);
  }
  return changed;
}

}  // namespace skein::mesh
