// ControlService::Survey: each subject is answered by the function of runtime/query that the console uses, too.
#include <algorithm>
#include <utility>

#include "events/views/ran_images.h"
#include "runtime/control/control_service.h"
#include "runtime/grpc/status.h"
#include "runtime/query/cluster_status.h"
#include "runtime/query/cluster_usage.h"
#include "runtime/query/image_locations.h"
#include "runtime/query/leader_status.h"
#include "runtime/system/system_ports.h"

namespace skein {
namespace {

using control::SurveyReply;
using control::SurveyRequest;

constexpr std::size_t kLocatedNameBytesMax = 512;

template <class Part>
Result<void> put_surveyed(Result<Part> part, Part* into) {
  if (!part) return part.refusal();
  *into = *std::move(part);
  return {};
}

// No read barrier: it also answers without a leader.
Result<void> survey_problems(Gateway& gateway, const SurveyRequest& request, SurveyReply& reply) {
  const Result<ClusterStatus> status = read_status_at(gateway, moment_of(request.at()));
  if (!status) return status.refusal();
  reply.set_at_ns(status->at.ns);
  reply.mutable_problems()->Add(status->problems.begin(), status->problems.end());
  reply.set_note(status->note);
  return {};
}

Result<void> survey_state(Gateway& gateway, const SurveyRequest& request, SurveyReply& reply) {
  const std::int64_t now_ns = gateway.cluster_time().value_or(SystemClock{}.now()).ns;
  const auto reader = [&](const View& view) {
    if (request.subject() == SurveyRequest::TOKENS) {
      for (const AccessToken& token : view.access_tokens()) (*reply.add_tokens() = token).clear_digest();
    } else if (request.subject() == SurveyRequest::ALARMS) {
      *reply.mutable_alarms() = *view.singletons().get<Alarms>();
      reply.set_at_ns(moment_of(request.at()) ? view.time().ns : now_ns);
    } else if (view.cluster()) {
      reply.set_index(view.index().value());
      reply.set_at_ns(view.time().ns);
      for (std::string& image : images_of_moment(view)) reply.add_images(std::move(image));
    }
  };
  if (const std::optional<Moment> at = moment_of(request.at())) return gateway.read_at(*at, reader);
  if (auto fresh = gateway.barrier(); !fresh) return fresh;
  gateway.read(reader);
  return {};
}

Result<void> survey_images(Gateway& gateway, const SurveyRequest& request, SurveyReply& reply) {
  if (std::ranges::any_of(request.images(), [](const std::string& name) { return name.size() > kLocatedNameBytesMax; }))
    return invalid("the name of an image has at most " + std::to_string(kLocatedNameBytesMax) + " characters");
  if (auto fresh = gateway.barrier(); !fresh) return fresh;
  const auto found = locate_images(gateway, {request.images().begin(), request.images().end()});
  if (!found) return found.refusal();
  for (const auto& [image, nodes] : found->of)
    for (const auto& node : nodes) {
      control::ImageHolder& holder = *reply.add_holders();
      holder.set_image(image);
      holder.set_node_id(node.node_id);
      holder.set_from_registry(node.from_registry);
    }
  reply.mutable_silent_nodes()->Add(found->silent.begin(), found->silent.end());
  return {};
}

Result<void> survey(Gateway& gateway, const SurveyRequest& request, SurveyReply& reply) {
  switch (request.subject()) {
    case SurveyRequest::TIME:
      reply.set_at_ns(gateway.cluster_time().value_or(SystemClock{}.now()).ns);
      return {};
    case SurveyRequest::PROBLEMS:
      return survey_problems(gateway, request, reply);
    case SurveyRequest::TOKENS:
    case SurveyRequest::TAG:
    case SurveyRequest::ALARMS:
      return survey_state(gateway, request, reply);
    case SurveyRequest::VOLUMES:
      return put_surveyed(query_volume_status(gateway), reply.mutable_volumes());
    case SurveyRequest::ROUTES:
      return put_surveyed(query_route_status(gateway), reply.mutable_routes());
    case SurveyRequest::PATHS:
      return put_surveyed(query_path_status(gateway), reply.mutable_paths());
    case SurveyRequest::USAGE:
      return put_surveyed(read_usage_of(gateway, request.service(), request.node(), request.seconds()),
                          reply.mutable_usage());
    case SurveyRequest::IMAGES:
      return survey_images(gateway, request, reply);
    default:
      return invalid("this daemon does not know the subject of this survey");
  }
}

}  // namespace

grpc::Status ControlService::Survey(grpc::ServerContext* context, const SurveyRequest* request, SurveyReply* reply) {
  if (request->subject() == SurveyRequest::REQUESTS) {
    const Result<void> found = put_surveyed(search_requests(*context, request->requests()), reply->mutable_requests());
    return found ? grpc::Status::OK : to_status(found.refusal());
  }
  std::string call = __func__;
  if (request->subject() != SurveyRequest::TIME && SurveyRequest::Subject_IsValid(request->subject()))
    call += "?" + SurveyRequest::Subject_Name(request->subject());
  const auto gateway = gateway_for(*context, call);
  const Result<void> done = gateway ? survey(**gateway, *request, *reply) : gateway.refusal();
  return done ? grpc::Status::OK : to_status(done.refusal());
}

}  // namespace skein
