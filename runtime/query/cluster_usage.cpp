#include "runtime/query/cluster_usage.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "events/domain/usage_steps.h"

namespace skein {
namespace {

constexpr std::size_t kUsageAnswerBytesMax = std::size_t{4} << 20U;

// What a node says is bounded, since it may be any worker.
Result<NodeUsage> read_node_usage(LogInflow& inflow, std::chrono::steady_clock::time_point deadline) {
  std::string bytes;
  for (bool has_ended = false; !has_ended;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    const auto lines = inflow.next(std::max(left, std::chrono::milliseconds{0}));
    if (!lines) return Refusal{Errc::unavailable, "it did not answer in time"};
    if (!lines->error().empty()) return Refusal{Errc::unavailable, lines->error()};
    for (const wire::TaskLogLine& line : lines->lines()) bytes += line.text();
    has_ended = lines->end();
    if (bytes.size() > kUsageAnswerBytesMax || (!has_ended && lines->lines().empty()))
      return invalid("its answer is too long");
  }
  NodeUsage usage;
  if (!usage.ParseFromString(bytes)) return invalid("its answer cannot be read");
  return usage;
}

std::vector<NodePtr> nodes_for_usage(const View& view, const UsageRequest& request, std::string node_id) {
  if (const TaskPtr task = view.task(request.task_id()); task && node_id.empty()) {
    if (task->node_id().empty()) return {};
    node_id = task->node_id();
  }
  if (node_id.empty()) return view.nodes();
  if (NodePtr node = view.node(node_id)) return {std::move(node)};
  return {};
}

// Empty: it can be asked.
std::string why_no_usage(const Node& node, bool has_leader) {
  if (node.status().state() != NodeStatus::READY) return "it is down";
  return has_leader ? "" : "the swarm has no leader";
}

void add_usage_points(const NodeUsage& usage, std::map<std::int64_t, UsagePoint>& sums) {
  for (const UsagePoint& point : usage.points()) {
    UsagePoint& sum = sums[point.at_ns()];
    sum.set_at_ns(point.at_ns());
    sum.set_cpu_cores(sum.cpu_cores() + point.cpu_cores());
    sum.set_memory_bytes(sum.memory_bytes() + point.memory_bytes());
  }
}

}  // namespace

ClusterUsage read_cluster_usage(Gateway& gateway, const UsageRequest& request, const std::string& node_id,
                                std::chrono::milliseconds wait) {
  std::vector<NodePtr> nodes;
  gateway.read([&](const View& view) { nodes = nodes_for_usage(view, request, node_id); });
  std::ranges::stable_sort(nodes, {},
                           [](const NodePtr& node) -> const std::string& { return node->description().hostname(); });
  const bool has_leader = !gateway.leader_id().empty();
  wire::LogOrder order;
  order.set_usage(request.SerializeAsString());
  std::vector<std::unique_ptr<LogInflow>> answers;
  for (const NodePtr& node : nodes) {
    order.set_node_id(node->id());
    answers.push_back(why_no_usage(*node, has_leader).empty() ? gateway.read_logs(order) : nullptr);
  }
  const auto deadline = std::chrono::steady_clock::now() + wait;
  ClusterUsage all;
  std::map<std::int64_t, UsagePoint> sums;
  for (std::size_t at = 0; at < nodes.size(); ++at) {
    const Node& node = *nodes[at];
    Result<NodeUsage> usage = answers[at] ? read_node_usage(*answers[at], deadline)
                                          : Result<NodeUsage>{invalid(why_no_usage(node, has_leader))};
    if (usage && request.node() && !usage->has_figures()) usage = invalid("it measures nothing");
    if (!usage) {
      SilentNode& silent = *all.add_silent();
      silent.set_node_id(node.id());
      silent.set_hostname(node.description().hostname());
      silent.set_why(usage.refusal().text);
      continue;
    }
    add_usage_points(*usage, sums);
    NodeUsage& added = *all.add_nodes() = std::move(*usage);
    added.clear_points();
    added.set_node_id(node.id());
    added.set_hostname(node.description().hostname());
  }
  for (const auto& [at_ns, sum] : sums) *all.add_points() = sum;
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
