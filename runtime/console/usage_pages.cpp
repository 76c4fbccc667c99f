#include "runtime/console/usage_pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "events/domain/request_figures.h"
#include "runtime/query/cluster_status.h"
#include "runtime/query/cluster_usage.h"

namespace skein {
namespace {

constexpr std::int64_t kChartSecond_ns = 1'000'000'000, kChartMillisecond_ns = 1'000'000;
constexpr std::int64_t kFineChart_ns = 3600 * kChartSecond_ns;  // up to this span, nodes have finer steps
constexpr std::uint64_t kChartSecondsMax = 86'400;

Json shown_problem_json(const Problem& problem) {
  Json out = object_with_room(8);
  out["code"] = problem.code();
  out["kind"] = problem.kind();
  out["id"] = problem.object_id();
  out["name"] = problem.name();
  out["severity"] = problem.severity() == Problem::CRITICAL ? "critical" : "warning";
  out["what"] = problem.what();
  put(out, "why", problem.why());
  if (problem.since_ns() != 0) out["since"] = time_json(problem.since_ns());
  return out;
}

std::string silent_nodes_note(const ClusterUsage& usage, const char* what = "CPU and memory") {
  if (usage.silent().empty()) return {};
  const int others = usage.silent_size() - 1;
  return fmt::format("{} of {} are missing: {}.{}", what, usage.silent(0).hostname(), usage.silent(0).why(),
                     others == 0 ? "" : fmt::format(" So are those of {} more.", others));
}

Json used_json(const std::string& id, const UsageFigures& figures) {
  return {{"id", id}, {"cpu", figures.cpu_cores()}, {"memory", figures.memory_bytes()}};
}

Json requests_json(Json out, const RequestFigures& figures, double per_second) {
  out["rate"] = per_second;
  out["requests"] = figures.requests();
  out["failed"] = figures.failed();
  out["p50"] = percentile_ms(figures, 0.5);
  out["p95"] = percentile_ms(figures, 0.95);
  out["p99"] = percentile_ms(figures, 0.99);
  return out;
}

}  // namespace

Result<Json> requests_page(const PageRequest& page) {
  UsageRequest request;
  request.set_routes(true);
  const ClusterUsage usage = read_cluster_usage(page.gateway, request);
  Json out{{"routes", Json::array()}, {"note", silent_nodes_note(usage, "Requests")}};
  for (const RouteUsage& route : usage.routes())
    out["routes"].push_back(requests_json({{"key", route.key()}}, route.figures(), route.per_second()));
  return out;
}

Result<Json> status_page(const PageRequest& page) {
  const Result<ClusterStatus> status = read_status_at(page.gateway, page.at);
  if (!status) return status.refusal();
  Json out{{"problems", Json::array()}, {"note", status->note}};
  const ValueKey key = page.value_key();
  for (Problem problem : status->problems) {
    if (key) hide_values(problem, *key);
    out["problems"].push_back(shown_problem_json(problem));
  }
  return out;
}

Result<Json> usage_page(const PageRequest& page) {
  UsageRequest request;
  request.set_tasks(page.query().flag("services"));
  request.set_node(!request.tasks());
  const ClusterUsage usage = read_cluster_usage(page.gateway, request);
  Json out{{"used", Json::array()}, {"note", silent_nodes_note(usage)}};
  for (const NodeUsage& node : usage.nodes())
    if (request.node() && node.has_figures()) out["used"].push_back(used_json(node.node_id(), node.figures()));
  for (const auto& [id, service] : usage_of_services(usage)) out["used"].push_back(used_json(id, service.figures));
  return out;
}

Result<Json> samples_page(const PageRequest& page) {
  const auto seconds = page.query().natural("seconds");
  if (!seconds) return seconds.refusal();
  const std::uint64_t span_s = std::clamp<std::uint64_t>(seconds->value_or(kChartSecondsMax), 1, kChartSecondsMax);
  const std::string node_id = page.query().get("node");
  UsageRequest request;
  request.set_service_id(page.query().get("service"));
  request.set_routes(!request.service_id().empty());
  request.set_span_ns(static_cast<std::int64_t>(span_s) * kChartSecond_ns);
  ClusterUsage usage = read_cluster_usage(page.gateway, request, node_id);
  const std::int64_t now_ns = page.now().ns;
  if (request.span_ns() > kFineChart_ns && !usage.points().empty() &&
      usage.points(0).at_ns() > now_ns - kFineChart_ns) {
    request.set_span_ns(kFineChart_ns);
    usage = read_cluster_usage(page.gateway, request, node_id);
  }
  Json out{
      {"step", usage.step_ns() / kChartMillisecond_ns}, {"samples", Json::array()}, {"note", silent_nodes_note(usage)}};
  const auto middle_ms = [&](std::int64_t at_ns) {
    return std::min(std::min(at_ns, now_ns) + usage.step_ns() / 2, now_ns) / kChartMillisecond_ns;
  };
  for (const UsagePoint& point : usage.points())
    out["samples"].push_back(
        Json{{"time", middle_ms(point.at_ns())}, {"cpu", point.cpu_cores()}, {"memory", point.memory_bytes()}});
  for (const RequestPoint& point : usage.request_points())
    out["requests"].push_back(requests_json({{"time", middle_ms(point.at_ns())}}, point.figures(), point.per_second()));
  return out;
}

}  // namespace skein
