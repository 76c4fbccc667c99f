#include "runtime/api/json/cluster_usage_json.h"

#include <utility>

#include "events/base/clock.h"
#include "events/domain/request_figures.h"

namespace skein {
namespace {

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

Json with_requests(Json out, const RequestFigures& figures, double per_second) {
  out["Requests"] = figures.requests();
  out["RequestsPerSecond"] = per_second;
  out["Status4xx"] = figures.rejected();
  out["Status5xx"] = figures.failed();
  out["P50Ms"] = percentile_ms(figures, 0.5);
  out["P95Ms"] = percentile_ms(figures, 0.95);
  out["P99Ms"] = percentile_ms(figures, 0.99);
  return out;
}

}  // namespace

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
  Json routes = Json::array(), request_points = Json::array();
  for (const RouteUsage& route : usage.routes())
    routes.push_back(with_requests({{"Route", route.host_path()},
                                    {"ServiceID", route.service_id()},
                                    {"ServiceName", route.service_name()},
                                    {"DeployedAt", time_json(route.deployed_at_ns())}},
                                   route.figures(), route.per_second()));
  for (const RequestPoint& point : usage.request_points())
    request_points.push_back(with_requests({{"Time", time_json(point.at_ns())}}, point.figures(), point.per_second()));
  return Json{{"Nodes", std::move(nodes)},
              {"Tasks", std::move(tasks)},
              {"SilentNodes", std::move(silent)},
              {"StepSeconds", usage.step_ns() / kSecondNs},
              {"Points", std::move(points)},
              {"Routes", std::move(routes)},
              {"RequestPoints", std::move(request_points)}};
}

}  // namespace skein
