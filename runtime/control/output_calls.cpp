// The calls of ControlService that disclose what tasks have printed, and the requests to routes.
#include <algorithm>
#include <set>

#include "events/domain/spec/route_labels.h"
#include "runtime/api/access_objects.h"
#include "runtime/control/control_service.h"
#include "runtime/control/follower_count.h"
#include "runtime/control/task_logs.h"
#include "runtime/grpc/status.h"
#include "runtime/query/route_requests.h"

namespace skein {
namespace {

constexpr const char* kRequestsCall = "Survey?REQUESTS";

// The services whose requests a search for this host may show.
std::vector<ServicePtr> services_with_host(Gateway& gateway, const std::string& host) {
  const std::string wildcard = "*" + host.substr(std::min(host.find('.'), host.size()));
  const auto has_host = [&](const RouteSpec& route) {
    return host.empty() || host.starts_with('*') || std::ranges::contains(route.hosts(), host) ||
           std::ranges::contains(route.hosts(), wildcard);
  };
  std::vector<ServicePtr> services;
  gateway.read([&](const View& view) { services = view.services(); });
  std::erase_if(services,
                [&](const ServicePtr& each) { return std::ranges::none_of(route::routes_of(each->spec()), has_host); });
  return services;
}

// The services in `answer` that are not in `present`: they were removed, or have changed their host.
Result<std::vector<ServicePtr>> former_services_in(Gateway& gateway, const RequestAnswer& answer,
                                                   const std::vector<ServicePtr>& present,
                                                   const std::function<bool()>& gone) {
  std::set<std::string> seen{""};
  for (const ServicePtr& service : present) seen.insert(service->id());
  std::vector<ServicePtr> former;
  for (const LoggedRequest& request : answer.requests()) {
    if (!seen.insert(request.service_id()).second) continue;
    const Result<ServicePtr> service = service_as_last_seen(gateway, request.service_id(), gone);
    if (!service) return service.refusal();
    if (*service) former.push_back(*service);
  }
  return former;
}

}  // namespace

// Without a service, only the rules without labels apply.
Result<void> ControlService::admit_for_services(const grpc::ServerContextBase& context, std::string_view call,
                                                const std::vector<ServicePtr>& services) const {
  for (const ServicePtr& service : services) {
    AccessObject object{"service", service->id(), service->spec().name(), {}};
    for (const Label& label : service->spec().labels()) object.labels[label.key()] = label.value();
    if (const auto caller = admit(context, call, object); !caller) return caller.refusal();
  }
  const auto caller = services.empty() ? admit(context, call) : Result<Caller>{Caller{}};
  return caller ? Result<void>{} : caller.refusal();
}

grpc::Status ControlService::TaskLogs(grpc::ServerContext* context, const control::LogsRequest* request,
                                      grpc::ServerWriter<control::LogBatch>* out) {
  const std::shared_ptr<Gateway> gateway = ports_.gateway();
  const bool is_of_task = request->stack().empty() && !request->task().empty();
  Result<ServiceLineage> services = ServiceLineage{};
  if (gateway && !is_of_task) {
    (void)gateway->barrier();  // without a leader, this node's own output can still be read
    services = request->stack().empty() ? lineage_of_service(*gateway, request->service(), gone(*context, gateway))
                                        : lineage_of_stack(*gateway, request->stack(), gone(*context, gateway));
  }
  if (gateway && is_of_task) {
    if (const auto caller = admit(*context, __func__, task_object(*gateway, request->task())); !caller)
      return to_status(caller.refusal());
  } else if (auto may = admit_for_services(*context, __func__, services ? services->newest : std::vector<ServicePtr>{});
             !may) {
    return to_status(may.refusal());
  }
  if (!gateway) return to_status(no_manager(ports_.node.state()));
  if (!services) return to_status(services.refusal());
  const FollowerCount counted{followers_, request->follow()};
  if (const auto admitted = counted.admitted(); !admitted) return to_status(admitted.refusal());
  const LogSink sink{[&](const control::LogBatch& batch) { return out->Write(batch); }, gone(*context, gateway)};
  return end_of_stream(stream_task_logs(*gateway, ports_.containers, *request, *services, sink), gateway);
}

Result<RequestAnswer> ControlService::search_requests(const grpc::ServerContext& context,
                                                      const RequestQuestion& question) const {
  const std::shared_ptr<Gateway> gateway = ports_.gateway();
  Result<ServiceLineage> services = ServiceLineage{};
  if (gateway && question.service().empty()) services->newest = services_with_host(*gateway, question.filter().host());
  if (gateway && !question.service().empty())
    services = lineage_of_service(*gateway, question.service(), gone(context, gateway));
  if (auto may = admit_for_services(context, kRequestsCall, services ? services->newest : std::vector<ServicePtr>{});
      !may)
    return may.refusal();
  if (!gateway) return no_manager(ports_.node.state());
  if (!services) return services.refusal();
  Result<RequestAnswer> answer = search_route_requests(*gateway, question, services->ids());
  if (!answer || !question.service().empty()) return answer;
  const auto former = former_services_in(*gateway, *answer, services->newest, gone(context, gateway));
  if (!former) return former.refusal();
  if (former->empty()) return answer;
  const Result<void> may = admit_for_services(context, kRequestsCall, *former);
  return may ? std::move(answer) : may.refusal();
}

}  // namespace skein
