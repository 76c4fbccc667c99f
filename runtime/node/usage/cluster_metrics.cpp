#include "runtime/node/usage/cluster_metrics.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "events/base/ascii.h"
#include "events/domain/service.h"
#include "events/domain/spec/route_labels.h"
#include "runtime/node/gauge_families.h"
#include "runtime/query/cluster_status.h"
#include "runtime/query/joins.h"
#include "runtime/query/leader_status.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kRouteMetricsWait{1};

struct MeteredService {
  ServicePtr state;
  ServiceCounts counts;
};

void add_consensus_metrics(Gateway& gateway, Term term, GaugeFamilies& out) {
  const std::vector<ManagerSeen> managers = gateway.managers();
  out.add("skein_raft_has_leader", "Whether this manager knows a leader", "", gateway.leader_id().empty() ? 0 : 1);
  out.add("skein_raft_term", "Term of the last record; it rises with each election", "", term.value());
  out.add("skein_raft_voters", "Managers that vote", "", managers.size());
  if (gateway.leader_id().empty()) return;  // a follower knows only what the last leader has told it
  out.add("skein_raft_reachable_voters", "Those that are in reach and can write", "",
          std::ranges::count_if(managers, [](const ManagerSeen& one) { return one.reachable && one.trouble.empty(); }));
}

void add_service_metrics(const MeteredService& service, GaugeFamilies& out) {
  const Service& state = *service.state;
  const std::string name = metric_label("service", state.spec().name());
  out.add("skein_service_running_tasks", "Its tasks that run", name, service.counts.running);
  if (service::is_job(state.spec()))
    out.add("skein_job_completed_tasks", "Complete tasks of its present run", name, service.counts.completed);
  else
    out.add("skein_service_desired_tasks", "Its tasks that are to run", name, service.counts.desired);
  if (state.canary().active())
    out.add("skein_service_canary_percent", "Share of the requests for its new tasks", name, state.canary().percent());
  const UpdateStatus& update = state.update_status();
  if (update.state() == UpdateStatus::NONE) return;
  out.add("skein_service_update_state", "The state of its last update",
          name + "," + metric_label("state", lower_case(UpdateStatus::State_Name(update.state()))), 1);
  out.add("skein_service_update_start_time_seconds", "When that began, in Unix time", name,
          update.started_at_ns() / kSecondNs);
}

void add_route_metrics(Gateway& gateway, const std::vector<MeteredService>& services, GaugeFamilies& out) {
  const auto is_routed = [](const MeteredService& each) { return route::has_routes(each.state->spec()); };
  if (std::ranges::none_of(services, is_routed)) return;
  const Result<RouteStatus> status = query_route_status(gateway, kRouteMetricsWait);
  if (!status) return;
  for (const EntryStatus& entry : status->entries())
    out.add("skein_entry_node_serving", "Whether the entry node serves the routes",
            metric_label("node", entry.hostname()) + "," + metric_label("node_id", entry.node_id()),
            entry.state() == EntryStatus::SERVING || entry.state() == EntryStatus::BEHIND ? 1 : 0);
  for (const MeteredService& service : services) {
    for (const RouteSpec& spec : route::routes_of(service.state->spec())) {
      const auto problem =
          std::ranges::find(status->problems(), route::key_of(service.state->id(), spec), &RouteProblem::key);
      for (const std::string& place : route::host_paths_of(spec))
        out.add("skein_route_problem", "Whether the route has an error",
                metric_label("route", place) + "," + metric_label("service", service.state->spec().name()),
                problem == status->problems().end() ? 0 : 1);
    }
  }
}

// Two nodes may have one name, and a service several routes; each set of labels may appear only once.
void add_problem_metrics(const ClusterStatus& status, GaugeFamilies& out) {
  const auto severity_label = [](Problem::Severity severity) {
    return metric_label("severity", severity == Problem::CRITICAL ? "critical" : "warning");
  };
  for (const Problem::Severity severity : {Problem::WARNING, Problem::CRITICAL})
    out.add("skein_problems", "Problems that skein status lists", severity_label(severity),
            std::ranges::count(status.problems, severity, &Problem::severity));
  std::map<std::string, std::int64_t> since;
  for (const Problem& problem : status.problems)
    since.emplace(metric_label("code", problem.code()) + "," + metric_label("kind", problem.kind()) + "," +
                      metric_label("name", problem.name()) + "," + severity_label(problem.severity()),
                  problem.since_ns() / kSecondNs);
  for (const auto& [labels, seconds] : since)
    out.add("skein_problem_start_time_seconds", "When the problem began, in Unix time", labels, seconds);
}

}  // namespace

std::string cluster_metrics_text(Gateway& gateway) {
  std::vector<MeteredService> services;
  Term term;
  gateway.read([&](const View& view) {
    term = view.term();
    const TaskCounter counter{view};
    for (const ServicePtr& each : view.services()) services.push_back({each, counter.count(*each)});
  });
  GaugeFamilies out;
  add_consensus_metrics(gateway, term, out);
  for (const MeteredService& each : services) add_service_metrics(each, out);
  add_route_metrics(gateway, services, out);
  add_problem_metrics(read_status(gateway), out);
  return out.text();
}

}  // namespace skein
