#include "runtime/node/metrics.h"

#include <fmt/format.h>

#include <array>
#include <iterator>
#include <map>

#include "events/domain/task_state.h"
#include "runtime/node/certificate_metrics.h"
#include "runtime/node/usage/cluster_metrics.h"
#include "runtime/node/usage/request_metrics.h"
#include "runtime/node/usage/usage_metrics.h"
#include "runtime/node/volume_metrics.h"
#include "runtime/query/spec_owners.h"
#include "runtime/system/system_ports.h"

namespace skein {
namespace {

struct Numbers {
  std::map<std::string, std::size_t> nodes;       // by state
  std::map<std::string_view, std::size_t> tasks;  // by observed state
  std::map<Aggregate, std::size_t> objects;       // of the kinds that have names
  std::uint64_t index = 0;
  ClusterPtr cluster;
  std::vector<Object> certificates;
};

const char* name_of_state(NodeStatus::State state) {
  static constexpr std::array kNames{"unknown", "down", "ready", "disconnected"};
  return kNames[static_cast<std::size_t>(state) % kNames.size()];
}

Numbers count(const View& view) {
  Numbers numbers;
  for (const NodePtr& node : view.nodes()) ++numbers.nodes[name_of_state(node->status().state())];
  for (const std::string& id : owners_of_specs(view, [](const ServiceSpec&) { return true; }))
    for (const TaskProgress& task : view.progress_in_service(id)) ++numbers.tasks[task_state_name(task.state)];
  for (const AggregateRow& row : aggregate_rows())
    if (row.is_named()) numbers.objects[row.kind] = view.count(row.kind);
  numbers.index = view.index().value();
  numbers.cluster = view.joined_cluster();
  numbers.certificates = view.objects(Aggregate::certificate);
  return numbers;
}

void gauge(std::string& out, std::string_view name, std::string_view help, auto value) {
  fmt::format_to(std::back_inserter(out), "# HELP {0} {1}\n# TYPE {0} gauge\n{0} {2}\n", name, help, value);
}

template <class Map>
void gauge_by_state(std::string& out, std::string_view name, std::string_view help, const Map& by_state) {
  fmt::format_to(std::back_inserter(out), "# HELP {0} {1}\n# TYPE {0} gauge\n", name, help);
  for (const auto& [state, number] : by_state)
    fmt::format_to(std::back_inserter(out), "{}{{state=\"{}\"}} {}\n", name, state, number);
}

void log_gauges(std::string& out, const LogStatus& log) {
  gauge(out, "skein_log_first_index", "Index of the oldest record on this manager", log.stored_first_index());
  gauge(out, "skein_log_used_bytes", "Size of the log, its snapshots and stored states", log.used_bytes());
  gauge(out, "skein_log_file_bytes", "Size of their files, with the free space in them", log.file_bytes());
  gauge(out, "skein_log_growth_bytes", "Estimated growth of the log in 24 hours", log.bytes_per_day());
  gauge(out, "skein_log_retention_failing", "Whether this manager fails to archive or drop old records",
        log.error().empty() ? 0 : 1);
}

}  // namespace

std::string metrics_text(Gateway* gateway) {
  std::string out;
  gauge(out, "swarm_node_manager", "Whether this node is a manager", gateway != nullptr ? 1 : 0);
  if (gateway == nullptr) return out;
  Numbers numbers;
  gateway->read([&](const View& view) { numbers = count(view); });
  gauge(out, "swarm_manager_leader", "Whether this manager is the leader", gateway->is_leader() ? 1 : 0);
  gauge_by_state(out, "swarm_manager_nodes", "Nodes by state", numbers.nodes);
  gauge_by_state(out, "swarm_manager_tasks_total", "Tasks by observed state", numbers.tasks);
  for (const auto& [kind, objects] : numbers.objects)
    gauge(out, fmt::format("swarm_manager_{}_total", row_of(kind).plural), row_of(kind).title, objects);
  gauge(out, "skein_log_index", "Index of the last record applied to the state", numbers.index);
  log_gauges(out, gateway->log_status());
  out += cluster_metrics_text(*gateway);
  const SystemClock clock;
  if (numbers.cluster) out += certificate_metrics_text(numbers.certificates, *numbers.cluster, clock.now());
  return out + volume_metrics_text(survey_volumes(*gateway, clock.now()));
}

Response answer_metrics(Request& request, Gateway* gateway, UsageSampler& sampler, entry::RequestLog& requests) {
  Router router;
  router.add(kMetricsOperation, [gateway, &sampler, &requests](const Request&) {
    return plain_response(200,
                          metrics_text(gateway) + usage_metrics_text(*sampler.sample(), sampler.data_root()) +
                              request_metrics_text(requests.totals()),
                          "text/plain; version=0.0.4");
  });
  return router.answer(request);
}

}  // namespace skein
