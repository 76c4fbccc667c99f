// The certificates of HTTP routes, which Docker does not have. Their keys are in no answer.
#include <utility>

#include "runtime/api/handlers/handlers.h"
#include "runtime/api/json/certificate_json.h"
#include "runtime/query/object_filter.h"
#include "runtime/system/system_ports.h"

namespace skein {
namespace {

Json shown_certificate(const Object& object, const ClusterPtr& cluster) {
  return certificate_to_json(*object.as<SiteCertificate>(), cluster ? *cluster : Cluster::default_instance(),
                             SystemClock{}.now());
}

Result<Response> list_certificates(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  const auto filter = ObjectFilter::parse(Aggregate::certificate, request.target.query.get("filters"));
  if (!filter) return filter.refusal();
  const auto found = read(**gateway, [&](const View& view) {
    return std::pair{filter->select(view), view.joined_cluster()};
  });
  Json out = Json::array();
  for (const Object& each : found.first) out.push_back(shown_certificate(each, found.second));
  return json_response(out);
}

Result<Response> inspect_certificate(const ApiContext& context, const Request& request) {
  auto gateway = manager_of(context);
  if (!gateway) return gateway.refusal();
  ClusterPtr cluster;
  const auto found = read(**gateway, [&](const View& view) {
    cluster = view.joined_cluster();
    return view.find(Aggregate::certificate, request.capture("id"));
  });
  if (!found) return found.refusal();
  return json_response(shown_certificate(*found, cluster));
}

}  // namespace

ApiHandlers certificate_handlers() {
  return {
      {{"GET", "/certificates", "certificate ls", Effect::read}, list_certificates},
      {{"GET", "/certificates/{id}", "certificate inspect", Effect::read, kById}, inspect_certificate},
  };
}

}  // namespace skein
