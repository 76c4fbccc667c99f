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
  for (const NewTask& task : tasks) causes.insert(task.cause.index);
  std::vector<TaskBatch> batches;
  using Key = std::tuple<Cause::Kind, std::uint64_t, std::string, std::vector<Cause::Kind>>;
  std::map<Key, std::size_t> open;  // positions in `batches`
  for (NewTask& task : tasks) {
    DecisionCause cause = task.cause;
    if (causes.size() > kCausesPerPlan && task.implies_cause) cause.index = 0;
    const auto [at, is_new] = open.try_emplace(
        {cause.kind, cause.index, task.implies_cause ? "" : cause.object, cause.also_needed}, batches.size());
    if (is_new || batches[at->second].tasks.size() == kTasksPerRecord) {
      at->second = batches.size();
      batches.push_back({cause, {}});
    }
    TaskBatch& batch = batches[at->second];
    if (batch.cause.object != cause.object) batch.cause.object.clear();
    batch.cause.revision = std::max(batch.cause.revision, cause.revision);
    batch.tasks.push_back(std::move(task));
  }
  return batches;
}

TaskCreated creation_of(const Service& service, const NewTask& task) {
  TaskCreated created;
  created.set_service_id(service.id());
  created.set_spec_version(task.spec_version != 0 ? task.spec_version : service.spec_version());
  created.set_slot(task.key.slot);
  created.set_node_id(task.key.node);
  created.set_desired(task.desired);
  created.set_state(TASK_PENDING);  // what a task attaches to on its node needs no allocation here
  created.set_start_not_before_ns(task.start_not_before_ns);
  created.set_replaces(task.replaces);
  created.set_job_iteration(service.job_status().iteration());
  return created;
}

}  // namespace skein::plan
