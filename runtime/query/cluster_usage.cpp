#include "runtime/query/cluster_usage.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "events/domain/request_figures.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/usage_steps.h"

namespace skein {
namespace {

std::vector<NodePtr> nodes_for_usage(const View& view, const UsageRequest& request, std::string node_id) {
  if (const TaskPtr task = view.task(request.task_id()); task && node_id.empty()) {
    if (task->node_id().empty()) return {};
    node_id = task->node_id();
  }
  if (node_id.empty()) return view.nodes();
  if (NodePtr node = view.node(node_id)) return {std::move(node)};
  return {};
}

void add_usage_points(const NodeUsage& usage, std::map<std::int64_t, UsagePoint>& sums) {
  for (const UsagePoint& point : usage.points()) {
    UsagePoint& sum = sums[point.at_ns()];
    sum.set_at_ns(point.at_ns());
    sum.set_cpu_cores(sum.cpu_cores() + point.cpu_cores());
    sum.set_memory_bytes(sum.memory_bytes() + point.memory_bytes());
  }
}

// Adds up what the entry nodes have counted, for the routes that exist.
class RouteSums {
 public:
  void add_routes_of(const Service& service) {
    for (const RouteSpec& spec : route::routes_of(service.spec())) {
      const std::string key = route::key_of(service.id(), spec);
      RouteUsage& route = routes_[key];
      route.set_key(key);
      route.set_host_path(route::host_paths_of(spec).front());
      route.set_service_id(service.id());
      route.set_service_name(service.spec().name());
      route.set_deployed_at_ns(std::max(service.created_at_ns(), service.update_status().started_at_ns()));
    }
  }
  void add(const NodeUsage& usage) {
    for (const RouteUsage& more : usage.routes())
      if (const auto route = routes_.find(more.key()); route != routes_.end()) add_to(route->second, more);
    for (const RequestPoint& more : usage.request_points()) {
      points_[more.at_ns()].set_at_ns(more.at_ns());
      add_to(points_[more.at_ns()], more);
    }
  }
  void write_to(ClusterUsage& all) const {
    for (const auto& [key, route] : routes_) *all.add_routes() = route;
    std::ranges::sort(*all.mutable_routes(), {}, &RouteUsage::host_path);
    for (const auto& [at_ns, point] : points_) *all.add_request_points() = point;
  }

 private:
  template <class Part>
  static void add_to(Part& sum, const Part& more) {
    add_requests(*sum.mutable_figures(), more.figures());
    sum.set_per_second(sum.per_second() + more.per_second());
  }

  std::map<std::string, RouteUsage> routes_;  // by key
  std::map<std::int64_t, RequestPoint> points_;
};

}  // namespace

ClusterUsage read_cluster_usage(Gateway& gateway, const UsageRequest& request, const std::string& node_id,
                                std::chrono::milliseconds wait) {
  std::vector<NodePtr> nodes;
  RouteSums routes;
  gateway.read([&](const View& view) {
    nodes = nodes_for_usage(view, request, node_id);
    if (!request.routes()) return;
    for (const ServicePtr& service : view.services())
      if (request.service_id().empty() || request.service_id() == service->id()) routes.add_routes_of(*service);
  });
  std::ranges::stable_sort(nodes, {},
                           [](const NodePtr& node) -> const std::string& { return node->description().hostname(); });
  std::vector<UsageQuestion> questions;
  questions.reserve(nodes.size());
  for (const NodePtr& node : nodes) questions.push_back({node, request});
  std::vector<Result<NodeUsage>> answers = ask_nodes_for_usage(gateway, questions, wait);
  ClusterUsage all;
  std::map<std::int64_t, UsagePoint> sums;
  for (std::size_t at = 0; at < nodes.size(); ++at) {
    const Node& node = *nodes[at];
    Result<NodeUsage>& usage = answers[at];
    if (usage && request.node() && !usage->has_figures()) usage = invalid("it measures nothing");
    if (!usage) {
      SilentNode& silent = *all.add_silent();
      silent.set_node_id(node.id());
      silent.set_hostname(node.description().hostname());
      silent.set_why(usage.refusal().text);
      continue;
    }
    add_usage_points(*usage, sums);
    routes.add(*usage);
    NodeUsage& added = *all.add_nodes() = std::move(*usage);
    added.clear_points();
    added.clear_routes();
    added.clear_request_points();
    added.set_node_id(node.id());
    added.set_hostname(node.description().hostname());
  }
  for (const auto& [at_ns, sum] : sums) *all.add_points() = sum;
  routes.write_to(all);
  if (request.span_ns() != 0) all.set_step_ns(usage::step_of_span(request.span_ns()));
  return all;
}

Result<ClusterUsage> read_usage_of(Gateway& gateway, const std::string& service, const std::string& node,
                                   std::uint64_t seconds) {
  if (seconds > usage::kCoarseSpanNs / kSecondNs) return invalid("nodes keep their figures for 24 hours");
  Result<ServicePtr> of_service = ServicePtr{};
  Result<NodePtr> of_node = NodePtr{};
  gateway.read([&](const View& view) {
    if (!service.empty()) of_service = view.find_service(service);
    if (!node.empty()) of_node = view.find_node(node);
  });
  if (!of_service) return of_service.refusal();
  if (!of_node) return of_node.refusal();
  UsageRequest request;
  request.set_node(true);
  request.set_tasks(true);
  request.set_routes(true);
  request.set_span_ns(static_cast<std::int64_t>(seconds) * kSecondNs);
  if (*of_service) request.set_service_id((*of_service)->id());
  return read_cluster_usage(gateway, request, *of_node ? (*of_node)->id() : std::string{});
}

std::map<std::string, ServiceUsage> usage_of_services(const ClusterUsage& usage) {
  std::map<std::string, ServiceUsage> services;
  for (const NodeUsage& node : usage.nodes())
    for (const TaskUsage& task : node.tasks()) {
      if (task.service_id().empty()) continue;
      auto& [name, tasks, sum] = services[task.service_id()];
      const UsageFigures& more = task.figures();
      name = task.service_name();
      ++tasks;
      sum.set_cpu_cores(sum.cpu_cores() + more.cpu_cores());
      sum.set_memory_bytes(sum.memory_bytes() + more.memory_bytes());
      sum.set_received_bytes_per_second(sum.received_bytes_per_second() + more.received_bytes_per_second());
      sum.set_sent_bytes_per_second(sum.sent_bytes_per_second() + more.sent_bytes_per_second());
      sum.set_read_bytes_per_second(sum.read_bytes_per_second() + more.read_bytes_per_second());
      sum.set_written_bytes_per_second(sum.written_bytes_per_second() + more.written_bytes_per_second());
    }
  return services;
}

}  // namespace skein
