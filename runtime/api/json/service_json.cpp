#include "runtime/api/json/service_json.h"

#include "events/domain/canary.h"
#include "events/domain/service.h"
#include "runtime/api/json/enum_names.h"
#include "runtime/api/json/service_spec_json.h"

namespace skein {
namespace {

Json endpoint_to_json(const Endpoint& endpoint) {
  Json out{{"Spec", endpoint.has_spec() ? endpoint_spec_to_json(endpoint.spec()) : Json::object()}};
  if (!endpoint.ports().empty()) out["Ports"] = ports_to_json(endpoint.ports());
  for (const VirtualIp& address : endpoint.virtual_ips()) {
    Json each{{"NetworkID", address.network_id()}};
    put(each, "Addr", address.addr());
    out["VirtualIPs"].push_back(std::move(each));
  }
  return out;
}

Json update_status_to_json(const UpdateStatus& status) {
  Json out{{"State", name_of(status.state())}};
  if (status.started_at_ns() != 0) out["StartedAt"] = time_json(status.started_at_ns());
  if (status.completed_at_ns() != 0) out["CompletedAt"] = time_json(status.completed_at_ns());
  put(out, "Message", status.message());
  return out;
}

Json canary_to_json(const Canary& canary) {
  std::string phase = Canary::Phase_Name(canary.phase());
  for (char& letter : phase) letter = static_cast<char>(letter - 'A' + 'a');
  Json out{{"Phase", phase}, {"Step", canary.step() + 1}, {"Percent", canary.percent()}, {"Message", canary.message()}};
  if (const CanaryFigures& figures = canary.figures(); canary.has_figures())
    out["Figures"] = Json{{"Requests", figures.requests()},
                          {"Failed", figures.failed()},
                          {"OldRequests", figures.old_requests()},
                          {"OldFailed", figures.old_failed()}};
  return out;
}

}  // namespace

Json service_to_json(const Service& service, const ServiceShow& show) {
  Json out = object_head(service);
  ServiceSpec spec = service.spec();
  if (show.defaults) insert_defaults(spec);
  out["Spec"] = service_spec_to_json(spec);
  if (service.has_previous_spec()) out["PreviousSpec"] = service_spec_to_json(service.previous_spec());
  out["Endpoint"] = endpoint_to_json(service.endpoint());
  if (service.has_update_status() && service.update_status().state() != UpdateStatus::NONE)
    out["UpdateStatus"] = update_status_to_json(canary::status_for_clients(service));
  if (service.has_canary()) out["Canary"] = canary_to_json(service.canary());
  if (show.counts)
    out["ServiceStatus"] = Json{{"RunningTasks", show.counts->running},
                                {"DesiredTasks", show.counts->desired},
                                {"CompletedTasks", show.counts->completed}};
  if (service::is_job(service.spec()))
    out["JobStatus"] = Json{{"JobIteration", {{"Index", service.job_status().iteration()}}},
                            {"LastExecution", time_json(service.job_status().last_execution_ns())}};
  return out;
}

}  // namespace skein
