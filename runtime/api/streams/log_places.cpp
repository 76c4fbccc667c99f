#include "runtime/api/streams/log_places.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "events/domain/reasons.h"
#include "events/store/log_level.h"
#include "runtime/query/joins.h"

namespace skein {
namespace {

constexpr std::size_t kLostNodesNamed = 5;

bool keeps_output(const Node& node) { return level_of_release(node.description().engine_version()) > kFirstLogLevel; }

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

std::vector<LogPlace> places_of_services(const View& view, const std::set<std::string>& services) {
  std::map<std::string, std::set<std::string>> services_on;  // by node
  std::int64_t created_ns = INT64_MAX;
  for (const std::string& id : services) {
    for (const TaskPtr& task : view.tasks_of_service(id)) services_on[task->node_id()].insert(id);
    if (const ServicePtr service = view.service(id)) created_ns = std::min(created_ns, service->created_at_ns());
  }
  std::vector<LogPlace> places;
  for (const NodePtr& node : view.nodes()) {
    const std::set<std::string>& there = services_on[node->id()];
    if (!keeps_output(*node))
      for (const std::string& service : there) places.push_back({node->id(), service, true});
    else if (!there.empty() || node->down_since_ns() == 0 || node->down_since_ns() >= created_ns)
      places.push_back({node->id(), "", !there.empty()});
  }
  return places;
}

}  // namespace

std::optional<std::vector<LogPlace>> log_places(Gateway& gateway, const LogScope& scope,
                                                std::optional<LogIndex>& checked) {
  std::optional<std::vector<LogPlace>> places;
  const std::string here = gateway.node_id();
  gateway.read([&](const View& view) {
    if (std::exchange(checked, view.index()) == view.index()) return;
    std::vector<LogPlace> found;
    if (scope.task_id.empty())
      found = places_of_services(view, scope.services());
    else if (const TaskPtr task = view.task(scope.task_id); task && view.node(task->node_id()))
      found.push_back({task->node_id(), "", true});
    std::erase_if(found, [&](const LogPlace& place) { return place.node_id == here; });
    places = std::move(found);
  });
  return places;
}

LostPlaces lost_places(Gateway& gateway, const LogScope& scope, WallTime since) {
  std::vector<std::string> removed, not_keeping;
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
    for (const NodePtr& node : view.nodes())
      if (!keeps_output(*node)) not_keeping.push_back(node->description().hostname());
  });
  if (since > last_record) removed.clear();
  if (!removed.empty()) removed = removed_after(gateway, std::move(removed), std::max(since, WallTime{created_ns}));
  LostPlaces lost;
  if (!removed.empty()) lost.removed = "any output on " + some_nodes(removed) + " is gone: removed from the swarm";
  if (!not_keeping.empty())
    lost.not_keeping =
        "any output of removed containers on " + some_nodes(not_keeping) + " is gone: keeping it needs Skein 0.3";
  return lost;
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
