#include "actors/plan/service/task_batches.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

namespace skein::plan {

std::vector<TaskBatch> in_batches(std::vector<NewTask> tasks) {
  std::set<std::uint64_t> causes;
  for (const NewTask& task : tasks) causes.insert(task.grounds.index);
  std::vector<TaskBatch> batches;
  using Key = std::tuple<Cause::Kind, std::uint64_t, std::string, std::vector<Cause::Kind>>;
  std::map<Key, std::size_t> open;  // positions in `batches`
  for (NewTask& task : tasks) {
    Grounds grounds = task.grounds;
    if (causes.size() > kCausesPerPlan && task.implies_cause) grounds.index = 0;
    const auto [at, is_new] = open.try_emplace(
        {grounds.kind, grounds.index, task.implies_cause ? "" : grounds.object, grounds.also_needed}, batches.size());
    if (is_new || batches[at->second].tasks.size() == kTasksPerRecord) {
      at->second = batches.size();
      batches.push_back({grounds, {}});
    }
    TaskBatch& batch = batches[at->second];
    if (batch.grounds.object != grounds.object) batch.grounds.object.clear();
    batch.grounds.revision = std::max(batch.grounds.revision, grounds.revision);
    batch.tasks.push_back(std::move(task));
  }
  return batches;
}

}  // namespace skein::plan
