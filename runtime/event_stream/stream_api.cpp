#include "runtime/event_stream/stream_api.h"

#include "runtime/api/api_context.h"
#include "runtime/api/reader_gateway.h"
#include "runtime/event_stream/event_stream.h"
#include "runtime/event_stream/log_schema.h"
#include "runtime/history/filter_check.h"

namespace skein {
namespace {

std::string cluster_uri(Gateway& gateway) {
  const ClusterPtr cluster = read(gateway, [](const View& view) { return view.cluster(); });
  return "urn:skein:cluster:" + (cluster ? cluster->id() : std::string{});
}

Response head_of_stream(const StreamQuestion& question) {
  Response response;
  response.content_type = question.format == LineFormat::sse ? "text/event-stream" : "application/x-ndjson";
  response.headers = {{"Cache-Control", "no-store"}, {"X-Accel-Buffering", "no"}};  // proxies must not buffer
  return response;
}

Result<Response> stream_schema(const StreamApi& /*api*/, const Request& /*request*/) {
  return plain_response(200, log_line_schema().dump(2) + "\n", "application/schema+json");
}

}  // namespace

StreamApi::StreamApi(Options options) : options_{std::move(options)} {}

std::vector<Handler<StreamApi>> StreamApi::handlers() {
  return {
      {{"GET", "/skein/v2/log", "log tail", Effect::read, {}, Body::none, Readers::auditors}, stream},
      {{"GET", "/skein/v2/log/schema", "log tail", Effect::read, {}, Body::none, Readers::auditors}, stream_schema},
  };
}

std::vector<Operation> StreamApi::operations() { return operations_of(handlers()); }
void StreamApi::add_to(Router& router) const { router.add(handlers(), *this); }

Result<Response> StreamApi::stream(const StreamApi& api, const Request& request) {
  const std::shared_ptr<Gateway> gateway = api.options_.gateway();
  if (!gateway) return Refusal{Errc::unavailable, "This node is not a swarm manager, and only managers have the log."};
  // The answer must include every change that was confirmed before this request. A follower gets them in any case.
  const Result<void> fresh = request.target.query.flag("follow") ? Result<void>{} : gateway->barrier();
  const ClusterPtr cluster = read(*gateway, [](const View& view) { return view.cluster(); });
  auto question =
      read_stream_question(request, api.options_.clock.now(), cluster ? *cluster : Cluster::default_instance());
  if (!question) return question.refusal();
  if (!fresh) return fresh.refusal();
  const auto gone = [&] { return api.options_.gateway() != gateway; };
  const auto& checked = question->checked_filters;
  if (auto valid = question->follow ? check_filter_forms(checked) : check_filters(*gateway, checked, gone); !valid)
    return valid.refusal();
  Response response = head_of_stream(*question);
  response.stream = [&api, gateway, question = *question, hides = is_reader(request)](OutStream& out) {
    const std::string source = cluster_uri(*gateway);
    LineFeeds& feeds = hides ? api.readers_feeds_ : api.feeds_;
    EventStream::Ports ports{hides ? reader_gateway(gateway) : gateway,
                             question.follow ? feeds.of(gateway, source) : nullptr, api.options_.clock, out,
                             [&] { return out.gone() || api.options_.gateway() != gateway; }};
    return EventStream{question, std::move(ports), source}.run();
  };
  return response;
}

bool asks_to_follow(const Request& request) {
  const auto& segments = request.target.segments;
  if (segments.empty()) return false;
  if (segments.back() == "events") return !request.target.query.has("until");
  return segments.back() == "log" && request.target.query.flag("follow");
}

}  // namespace skein
