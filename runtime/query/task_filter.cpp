#include "runtime/query/task_filter.h"

#include <algorithm>
#include <utility>

#include "events/domain/canary.h"
#include "events/domain/service_dirty.h"
#include "events/domain/task_state.h"
#include "runtime/query/spec_owners.h"

namespace skein {
namespace {

bool is_up_to_date(const JoinedTask& joined) {
  if (!joined.service || !joined.spec) return false;
  // The docker client ends its wait when enough such tasks run, whatever the update's state is. For a global service,
  // none are enough once it has seen one.
  if (canary::has_task(*joined.service, *joined.task) &&
      (joined.service->spec().has_global() || joined.task->status().state() == TASK_RUNNING))
    return false;
  // If only the placement differs, the task's node decides. A task that must move does so during the update.
  return !tasks_dirty(*joined.spec, *joined.service) || only_placement_differs(*joined.spec, *joined.service);
}

Result<std::string> find_owner_id(const View& view, Aggregate kind, const std::string& typed) {
  const Result<Object> found = view.find(kind, typed);
  if (found) return found->id();
  // The tasks of a removed service remain for a while, and are asked for by its id.
  if (kind == Aggregate::service && !view.tasks_of_service(typed).empty()) return typed;
  return found.refusal();
}

// In id order. It may include tasks of other versions of the same services.
std::vector<TaskPtr> tasks_by_labels(const View& view, const Filters& filters) {
  const auto has_labels = [&filters](const ServiceSpec& spec) { return filters.labels("label", spec.labels()); };
  std::vector<TaskPtr> tasks;
  for (const std::string& id : owners_of_specs(view, has_labels))
    for (TaskPtr& task : view.tasks_of_service(id)) tasks.push_back(std::move(task));
  std::ranges::sort(tasks, {}, &Task::id);
  return tasks;
}

}  // namespace

Result<TaskFilter> TaskFilter::parse(const std::string& json) {
  auto filters =
      Filters::parse(json, {"id", "label", "name", "node", "service", "desired-state", "runtime", "_up-to-date"});
  if (!filters) return filters.refusal();
  for (const std::string& state : filters->values("desired-state"))
    if (!parse_task_state(state)) return invalid("invalid desired-state filter: '" + state + "'");
  const auto up_to_date = filters->flag("_up-to-date", false);
  if (!up_to_date) return up_to_date.refusal();
  TaskFilter filter;
  if (filters->has("_up-to-date")) filter.up_to_date_ = *up_to_date;
  filter.filters_ = *std::move(filters);
  return filter;
}

Result<void> TaskFilter::resolve(const FindId& find_id) {
  for (const Aggregate kind : {Aggregate::service, Aggregate::node})
    for (const std::string& typed : filters_.values(aggregate_name(kind))) {
      Result<std::string> id = find_id(kind, typed);
      if (!id) return id.refusal();
      (kind == Aggregate::service ? services : nodes).insert(*std::move(id));
    }
  return {};
}

bool TaskFilter::matches(const JoinedTask& joined) const {
  const Task& task = *joined.task;
  const ServiceSpec& spec = joined.spec ? joined.spec->spec() : ServiceSpec::default_instance();
  return (services.empty() || services.contains(task.service_id())) &&
         (nodes.empty() || nodes.contains(task.node_id())) && filters_.prefix("id", task.id()) &&
         filters_.exact("desired-state", task_state_name(task.desired())) && filters_.exact("runtime", "container") &&
         filters_.prefix("name", task_name(task, spec.name())) && filters_.labels("label", spec.labels()) &&
         (!up_to_date_ || is_up_to_date(joined) == *up_to_date_);
}

std::vector<TaskPtr> TaskFilter::candidates(const View& view) const {
  if (services.empty() && nodes.empty()) return filters_.has("label") ? tasks_by_labels(view, filters_) : view.tasks();
  std::vector<TaskPtr> out;
  const bool by_service = !services.empty();
  for (const std::string& id : by_service ? services : nodes) {
    const std::vector<TaskPtr> some = by_service ? view.tasks_of_service(id) : view.tasks_on_node(id);
    out.insert(out.end(), some.begin(), some.end());
  }
  return out;
}

Result<std::vector<JoinedTask>> TaskFilter::select(const View& view) {
  const auto find_id = [&](Aggregate kind, const std::string& typed) { return find_owner_id(view, kind, typed); };
  if (auto resolved = resolve(find_id); !resolved) return resolved.refusal();
  std::vector<JoinedTask> out;
  for (TaskPtr& task : candidates(view))
    if (JoinedTask joined = join_task(view, std::move(task)); matches(joined)) out.push_back(std::move(joined));
  return out;
}

}  // namespace skein
