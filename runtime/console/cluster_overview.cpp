#include "runtime/console/cluster_overview.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <unordered_map>

#include "runtime/api/json/enum_names.h"
#include "runtime/console/page_request.h"
#include "runtime/query/live_nodes.h"
#include "runtime/query/object_rows.h"
#include "runtime/query/state_names.h"

namespace skein {
namespace {

constexpr std::size_t kServicesAtOnce = 100;

bool is_over(const TaskProgress& task) { return task.desired > TASK_RUNNING && task.state > TASK_RUNNING; }
bool waits_to_run(const TaskProgress& task) { return task.desired <= TASK_RUNNING && task.state < TASK_RUNNING; }

using Places = std::unordered_map<std::string_view, std::int64_t>;

Places places_of(const std::vector<NodePtr>& nodes) {
  Places places;
  for (std::size_t i = 0; i < nodes.size(); ++i) places.emplace(nodes[i]->id(), i);
  return places;
}

void add_rest(const View& view, ClusterOverview& overview) {
  overview.index = view.index();
  overview.time = view.time();
  overview.nodes = view.nodes();
  overview.services = view.services();
  overview.networks = view.networks();
  for (const AggregateRow& row : aggregate_rows())
    if (row.generic) overview.objects[row.kind] = view.objects(row.kind);
}

void add_tasks_of(const View& view, const Places& nodes, std::size_t index, ClusterOverview& overview) {
  const Service& service = *overview.services[index];
  const auto add = [&](const TaskProgress& task, std::uint64_t slot) {
    if (is_over(task)) return;
    const auto node = nodes.find(task.node_id);
    overview.tasks.push_back({index, node == nodes.end() ? -1 : node->second, task.state, slot});
  };
  const std::vector<TaskProgress> progress = view.progress_in_service(service.id());
  if (overview.slots == TaskSlots::omitted && std::ranges::none_of(progress, waits_to_run)) {
    for (const TaskProgress& task : progress) add(task, 0);
    return;
  }
  for (TaskPtr& task : view.tasks_of_service(service.id())) {
    add(progress_of(*task), task->slot());
    if (waits_to_run(progress_of(*task))) overview.waiting.push_back(std::move(task));
  }
}

// Of the services from `first` to before `end`.
void add_counts_and_tasks(const View& view, const Places& nodes, std::size_t first, std::size_t end,
                          ClusterOverview& overview) {
  const TaskCounter counter{view};
  for (std::size_t i = first; i < end; ++i) {
    overview.counts.push_back(counter.count(*overview.services[i]));
    add_tasks_of(view, nodes, i, overview);
  }
}

Json node_json(const Node& node) {
  const NodeDescription& told = node.description();
  Json out{{"id", node.id()},
           {"name", told.hostname()},
           {"role", name_of(node.role())},
           {"availability", name_of(node.spec().availability())},
           {"state", name_of(node.status().state())},
           {"address", node.status().addr()},
           {"cpus", static_cast<double>(told.resources().nano_cpus()) / 1e9},
           {"memory", told.resources().memory_bytes()},
           {"version", told.engine_version()}};
  put(out, "message", node.status().message());
  put(out, "labels", node.spec().labels());
  return out;
}

Json ports_json(const Service& service) {
  Json out = Json::array();
  for (const PortConfig& port : service.endpoint().ports())
    out.push_back(Json{{"published", port.published_port()},
                       {"target", port.target_port()},
                       {"protocol", name_of(port.protocol())},
                       {"mode", name_of(port.publish_mode())}});
  return out;
}

Json service_json(const Service& service, const ServiceCounts& counts) {
  const ServiceSpec& spec = service.spec();
  Json out = object_with_room(12);
  out["id"] = service.id();
  out["name"] = spec.name();
  out["mode"] = mode_name(spec);
  out["image"] = spec.task().container().image();
  out["running"] = counts.running;
  out["desired"] = counts.desired;
  out["completed"] = counts.completed;
  out["ports"] = ports_json(service);
  out["version"] = service.spec_version();
  put(out, "stack", stack_in_labels(spec.labels()));
  put(out, "update", std::string{name_of(service.update_status().state())});
  put(out, "updateMessage", service.update_status().message());
  return out;
}

Json network_json(const Network& network) {
  Json out{{"id", network.id()}, {"name", network.spec().name()}, {"driver", network_driver(network)}};
  for (const IpamConfig& each : network.ipam()) out["subnets"].push_back(each.subnet());
  put(out, "stack", stack_in_labels(network.spec().labels()));
  put(out, "ingress", network.spec().ingress());
  put(out, "internal", network.spec().internal());
  put(out, "attachable", network.spec().attachable());
  return out;
}

Json objects_json(const std::vector<Object>& objects) {
  Json out = Json::array();
  for (const Object& each : objects) {
    out.push_back(Json{{"id", each.id()}, {"name", each.name()}, {"created", time_json(each.created_at_ns())}});
    put(out.back(), "stack", stack_in_labels(each.labels()));
    const FilePtr file = each.as<File>();
    if (!file || file->versions().since_ns() == 0) continue;
    out.back()["version"] = std::max<std::uint64_t>(file->versions().number(), 1);
    out.back()["replaced"] = time_json(file->versions().since_ns());
  }
  return out;
}

// Why tasks wait, with the number of a service's tasks for each reason.
class Waiting {
 public:
  void add(const Task& task) {
    const TaskStatus& status = task.status();
    const std::string& why = status.error().empty() ? status.message() : status.error();
    ++reasons_[{task.service_id(), state_name(status.state()), why}];
  }
  Json json() const {
    Json out = Json::array();
    for (const auto& [reason, count] : reasons_) {
      const auto& [service, state, why] = reason;
      out.push_back(Json{{"service", service}, {"state", state}, {"reason", why}, {"tasks", count}});
    }
    return out;
  }

 private:
  using Reason = std::tuple<std::string, std::string, std::string>;  // the service's id, the state, why
  std::map<Reason, int> reasons_;
};

// For each task: index of the service, index of the node or -1, state, and the slot unless it is omitted. There are
// many tasks, so these numbers are not grouped by objects or lists of their own.
Json::array_t task_numbers(const ClusterOverview& overview) {
  Json::array_t numbers;
  numbers.reserve(4 * overview.tasks.size());
  for (const ShownTask& task : overview.tasks) {
    numbers.emplace_back(task.service);
    numbers.emplace_back(task.node);
    numbers.emplace_back(static_cast<int>(task.state));
    if (overview.slots == TaskSlots::included) numbers.emplace_back(task.slot);
  }
  return numbers;
}

}  // namespace

ClusterOverview overview_of(const View& view, TaskSlots slots) {
  ClusterOverview overview;
  overview.slots = slots;
  add_rest(view, overview);
  const Places nodes = places_of(overview.nodes);
  add_counts_and_tasks(view, nodes, 0, overview.services.size(), overview);
  return overview;
}

ClusterOverview overview_now(Gateway& gateway, TaskSlots slots) {
  ClusterOverview overview;
  overview.slots = slots;
  gateway.read([&](const View& view) { add_rest(view, overview); });
  overview.nodes = with_reachability(std::move(overview.nodes), gateway);
  const Places nodes = places_of(overview.nodes);
  for (std::size_t first = 0; first < overview.services.size(); first += kServicesAtOnce) {
    const std::size_t end = std::min(first + kServicesAtOnce, overview.services.size());
    gateway.read([&](const View& view) { add_counts_and_tasks(view, nodes, first, end, overview); });
  }
  return overview;
}

Json overview_to_json(const ClusterOverview& overview) {
  Json out = object_with_room(32);
  out["index"] = overview.index.value();
  out["time"] = rfc3339(overview.time);
  Json& nodes = out["nodes"] = Json::array();
  for (const NodePtr& node : overview.nodes) nodes.push_back(node_json(*node));
  Json& services = out["services"] = Json::array();
  for (std::size_t i = 0; i < overview.services.size(); ++i)
    services.push_back(service_json(*overview.services[i], overview.counts[i]));
  Json& networks = out["networks"] = Json::array();
  for (const NetworkPtr& network : overview.networks) networks.push_back(network_json(*network));
  for (const auto& [kind, objects] : overview.objects) {
    out[row_of(kind).plural] = objects_json(objects);
    out["lists"].push_back(row_of(kind).plural);
  }
  out["tasks"] = task_numbers(overview);
  Waiting waiting;
  for (const TaskPtr& task : overview.waiting) waiting.add(*task);
  out["waiting"] = waiting.json();
  return out;
}

}  // namespace skein
