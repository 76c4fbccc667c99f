// What is wrong in the cluster, and what its nodes and tasks consume. Docker has neither. These are for
// programs that speak HTTP; `skein` asks the same functions by Control::Survey.
#include <optional>
#include <utility>

#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/cluster_usage_json.h"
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

Result<Response> show_cluster_usage(const ApiContext& context, const Request& request) {
  auto gateway = manager_for_command(context);
  if (!gateway) return gateway.refusal();
  const Query& query = request.target.query;
  const auto span = query.natural("seconds");
  if (!span) return span.refusal();
  const auto usage = read_usage_of(**gateway, query.get("service"), query.get("node"), span->value_or(0));
  if (!usage) return usage.refusal();
  return json_response(cluster_usage_json(*usage));
}

}  // namespace

ApiHandlers status_handlers() {
  return {{{"GET", "/skein/v1/status", "status", Effect::read}, show_cluster_status},
          {{"GET", "/skein/v1/usage", "top", Effect::read}, show_cluster_usage}};
}

}  // namespace skein
