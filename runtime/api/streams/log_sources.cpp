#include "runtime/api/streams/log_sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "events/domain/reasons.h"
#include "runtime/query/joins.h"

namespace skein {
namespace {

constexpr std::size_t kLostNodesNamed = 5;

// False only if the View certainly has all tasks that the service has had, and their nodes.
bool may_have_lost_tasks(const View& view, const Service& service) {
  if (!service.spec().has_replicated() || service.previous_spec_version() != 0 || service.update_status().state() != 0)
    return true;
  return std::ranges::any_of(view.tasks_of_service(service.id()), [&](const TaskPtr& task) {
    return (!task->replaces().empty() && !view.task(task->replaces())) || view.was_removed(task->node_id());
  });
}

std::string some_nodes(const std::vector<std::string>& names) {
  std::string text = names.size() == 1 ? "node " : "nodes ";
  for (std::size_t n = 0; n < std::min(names.size(), kLostNodesNamed); ++n) text += (n == 0 ? "" : ", ") + names[n];
  return names.size() <= kLostNodesNamed ? text : fmt::format("{} and {} more", text, names.size() - kLostNodesNamed);
}

// Those of `removed` that were not yet removed at `time`, by the names that they had then.
std::vector<std::string> removed_after(Gateway& gateway, std::vector<std::string> removed, WallTime time) {
  // If the log does not reach back so far, all of them count.
  (void)gateway.read_specs_at(Moment{time}, [&](const View& then) {
    std::erase_if(removed, [&](const std::string& id) { return then.was_removed(id); });
    for (std::string& id : removed)
      if (std::string name = name_for_people(then, Aggregate::node, id); !name.empty()) id = std::move(name);
  });
  return removed;
}

std::vector<NodeLogSource> sources_of_services(const View& view, const std::set<std::string>& services) {
  std::set<std::string> with_tasks;
  std::int64_t created_ns = INT64_MAX;
  for (const std::string& id : services) {
    for (const TaskPtr& task : view.tasks_of_service(id)) with_tasks.insert(task->node_id());
    const ServicePtr service = view.service(id);
    created_ns = std::min(created_ns, service ? service->created_at_ns() : 0);
  }
  std::vector<NodeLogSource> sources;
  for (const NodePtr& node : view.nodes()) {
    const bool has_tasks = with_tasks.contains(node->id());
    if (has_tasks || node->down_since_ns() == 0 || node->down_since_ns() >= created_ns)
      sources.push_back({node->id(), has_tasks});
  }
  return sources;
}

}  // namespace

std::optional<std::vector<NodeLogSource>> log_sources(Gateway& gateway, const LogScope& scope,
                                                      std::optional<LogIndex>& checked) {
  std::optional<std::vector<NodeLogSource>> sources;
  const std::string here = gateway.node_id();
  gateway.read([&](const View& view) {
    if (std::exchange(checked, view.index()) == view.index()) return;
    std::vector<NodeLogSource> found;
    if (scope.task_id.empty())
      found = sources_of_services(view, scope.services());
    else if (const TaskPtr task = view.task(scope.task_id); task && view.node(task->node_id()))
      found.push_back({task->node_id(), true});
    std::erase_if(found, [&](const NodeLogSource& source) { return source.node_id == here; });
    sources = std::move(found);
  });
  return sources;
}

std::string lost_sources(Gateway& gateway, const LogScope& scope, WallTime since) {
  std::vector<std::string> removed;
  std::int64_t created_ns = INT64_MAX;
  WallTime last_record;
  gateway.read([&](const View& view) {
    last_record = view.time();
    if (const TaskPtr task = view.task(scope.task_id); task && view.was_removed(task->node_id())) {
      removed.push_back(task->node_id());
      created_ns = task->created_at_ns();
      return;
    }
    for (const std::string& id : scope.services())
      if (const ServicePtr service = view.service(id); service && may_have_lost_tasks(view, *service))
        created_ns = std::min(created_ns, service->created_at_ns());
    if (created_ns == INT64_MAX) return;
    removed = view.removed_nodes();
  });
  if (since > last_record) removed.clear();
  if (!removed.empty()) removed = removed_after(gateway, std::move(removed), std::max(since, WallTime{created_ns}));
  return removed.empty() ? "" : "any output on " + some_nodes(removed) + " is gone: removed from the swarm";
}

std::vector<TaskPtr> tasks_with_lost_container(Gateway& gateway, const LogScope& scope, WallTime since) {
  std::vector<TaskPtr> lost;
  const auto check = [&](const TaskPtr& task) {
    if (task && reasons::of(task->status()) == TaskStatus::CONTAINER_GONE && task->status().at_ns() >= since.ns)
      lost.push_back(task);
  };
  gateway.read([&](const View& view) {
    check(view.task(scope.task_id));
    for (const std::string& id : scope.services()) std::ranges::for_each(view.tasks_of_service(id), check);
  });
  return lost;
}

}  // namespace skein
