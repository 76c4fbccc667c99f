// What is wrong in the cluster, and what its nodes and tasks consume. Docker has neither.
#include <optional>
#include <utility>

#include "events/domain/usage_steps.h"
#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/json_out.h"
#include "runtime/query/cluster_status.h"
#include "runtime/query/cluster_usage.h"

namespace skein {
namespace {

Json status_problem_json(const Problem& problem) {
  Json out{{"Code", problem.code()}, {"Severity", problem.severity() == Problem::CRITICAL ? "critical" : "warning"},
           {"Kind", problem.kind()}, {"ID", problem.object_id()},
           {"Name", problem.name()}, {"Since", time_json(problem.since_ns())},
           {"What", problem.what()}, {"Why", problem.why()}};
  put(out, "Detail", problem.detail());
  put(out, "TaskID", problem.task_id());
  return out;
}

Result<ClusterStatus> status_for_query(Gateway& gateway, const Query& query) {
  const auto index = query.natural("index");
  if (!index) return index.refusal();
  if (const std::optional<std::uint64_t>& at = *index) return read_status_at(gateway, LogIndex{*at});
  if (!query.has("time")) return read_status(gateway);
  const Result<WallTime> time = parse_rfc3339(query.get("time"));
  if (!time) return time.refusal();
  return read_status_at(gateway, *time);
}

// No read barrier: it also answers without a leader.
Result<Response> show_cluster_status(const ApiContext& context, const Request& request) {
  auto gateway = manager_for_command(context);
  if (!gateway) return gateway.refusal();
  const Result<ClusterStatus> status = status_for_query(**gateway, request.target.query);
  if (!status) return status.refusal();
  Json problems = Json::array();
  for (const Problem& problem : status->problems) problems.push_back(status_problem_json(problem));
  Json out{{"Index", status->index.value()}, {"Time", time_json(status->at.ns)}, {"Problems", std::move(problems)}};
  put(out, "Note", status->note);
  return json_response(out);
}

Json with_usage(Json out, const UsageFigures& figures) {
  out["CPUCores"] = figures.cpu_cores();
  out["MemoryBytes"] = figures.memory_bytes();
  out["MemoryLimitBytes"] = figures.memory_limit_bytes();
  out["ReceivedBytesPerSecond"] = figures.received_bytes_per_second();
  out["SentBytesPerSecond"] = figures.sent_bytes_per_second();
  out["ReadBytesPerSecond"] = figures.read_bytes_per_second();
  out["WrittenBytesPerSecond"] = figures.written_bytes_per_second();
  return out;
}

Json cluster_usage_json(const ClusterUsage& usage) {
  Json nodes = Json::array(), tasks = Json::array(), silent = Json::array(), points = Json::array();
  for (const NodeUsage& node : usage.nodes()) {
    nodes.push_back(with_usage({{"NodeID", node.node_id()},
                                {"Hostname", node.hostname()},
                                {"CPUs", node.cpus()},
                                {"DiskBytes", node.disk_bytes()},
                                {"DiskFreeBytes", node.disk_free_bytes()}},
                               node.figures()));
    for (const TaskUsage& task : node.tasks())
      tasks.push_back(with_usage({{"Name", task.name()},
                                  {"TaskID", task.task_id()},
                                  {"ContainerID", task.container_id()},
                                  {"ServiceID", task.service_id()},
                                  {"ServiceName", task.service_name()},
                                  {"NodeID", node.node_id()},
                                  {"Hostname", node.hostname()},
                                  {"PIDs", task.figures().pids()}},
                                 task.figures()));
  }
  for (const SilentNode& node : usage.silent())
    silent.push_back(Json{{"NodeID", node.node_id()}, {"Hostname", node.hostname()}, {"Why", node.why()}});
  for (const UsagePoint& point : usage.points())
    points.push_back(Json{
        {"Time", time_json(point.at_ns())}, {"CPUCores", point.cpu_cores()}, {"MemoryBytes", point.memory_bytes()}});
  return Json{{"Nodes", std::move(nodes)},
              {"Tasks", std::move(tasks)},
              {"SilentNodes", std::move(silent)},
              {"StepSeconds", usage.step_ns() / kSecondNs},
              {"Points", std::move(points)}};
}

// Returns the id of the node that the query names; empty: none.
Result<std::string> find_usage_objects(const View& view, const Query& query, UsageRequest& asked) {
  if (query.has("service")) {
    const Result<ServicePtr> service = view.find_service(query.get("service"));
    if (!service) return service.refusal();
    asked.set_service_id((*service)->id());
  }
  if (!query.has("node")) return std::string{};
  const Result<NodePtr> node = view.find_node(query.get("node"));
  if (!node) return node.refusal();
  return (*node)->id();
}

Result<Response> show_cluster_usage(const ApiContext& context, const Request& request) {
  auto gateway = manager_for_command(context);
  if (!gateway) return gateway.refusal();
  const Query& query = request.target.query;
  const auto span = query.natural("seconds");
  if (!span) return span.refusal();
  if (span->value_or(0) > usage::kCoarseSpanNs / kSecondNs) return invalid("nodes keep their figures for 24 hours");
  UsageRequest asked;
  asked.set_node(true);
  asked.set_tasks(true);
  asked.set_span_ns(static_cast<std::int64_t>(span->value_or(0)) * kSecondNs);
  const auto node_id = read(**gateway, [&](const View& view) { return find_usage_objects(view, query, asked); });
  if (!node_id) return node_id.refusal();
  return json_response(cluster_usage_json(read_cluster_usage(**gateway, asked, *node_id)));
}

}  // namespace

ApiHandlers status_handlers() {
  return {{{"GET", "/skein/v1/status", "status", Effect::read}, show_cluster_status},
          {{"GET", "/skein/v1/usage", "top", Effect::read}, show_cluster_usage}};
}

}  // namespace skein
