#include "runtime/event_stream/event_question.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <sstream>
#include <string_view>

#include "events/domain/tags.h"
#include "runtime/api/query_time.h"
#include "runtime/event_stream/event_filters.h"
#include "runtime/event_stream/moment.h"

namespace skein {
namespace {

constexpr std::uint64_t kHeartbeatMax = 3600;
constexpr std::array<std::string_view, 9> kParameters{"from",   "to",        "after",  "last",  "follow",
                                                      "filter", "heartbeat", "format", "strict"};

// Refuses unknown parameters: a misspelt one would otherwise be ignored, and the answer would be wrong.
Result<void> check_parameters(std::string_view target) {
  const std::size_t begin = target.find('?');
  if (begin == std::string_view::npos) return {};
  std::istringstream pairs{std::string{target.substr(begin + 1)}};
  for (std::string pair; std::getline(pairs, pair, '&');) {
    const std::string key = pair.substr(0, pair.find('='));
    if (!key.empty() && std::ranges::find(kParameters, key) == kParameters.end())
      return Refusal{Errc::invalid,
                     fmt::format("unknown parameter '{}'; use one of {}", key, fmt::join(kParameters, ", "))};
  }
  return {};
}

Result<std::optional<Moment>> moment_in(const Query& query, const char* key, WallTime now, Bound bound,
                                        const Cluster& cluster) {
  const std::string text = query.get(key);
  if (text.empty()) return std::optional<Moment>{};
  const auto moment = parse_moment(text, now, bound);
  if (moment) return std::optional{*moment};
  if (const Tag* tag = tags::find(cluster, text)) return std::optional{moment_of_tag(*tag, bound)};
  if (const auto time = time_before(text, now)) return std::optional<Moment>{*time};  // the Engine API's other forms
  return Refusal{Errc::invalid, fmt::format("{}: {}", key, moment.refusal().text)};
}

Result<EventPosition> position_in(const Request& request) {
  const std::string after = request.target.query.get("after");
  const std::string last_seen = request.header("Last-Event-ID");  // browsers send it when they reconnect
  if (after.empty() && last_seen.empty()) return EventPosition{};
  return parse_position(last_seen.empty() ? after : last_seen);
}

Result<LineFormat> format_in(const Request& request) {
  const std::string typed = request.target.query.get("format");
  if (typed == "cloudevents") return LineFormat::cloud_events;
  if (typed == "sse") return LineFormat::sse;
  if (!typed.empty() && typed != "json")
    return Refusal{Errc::invalid, fmt::format("unknown format '{}'; use json, sse or cloudevents", typed)};
  const bool browser = typed.empty() && request.header("Accept").starts_with("text/event-stream");
  return browser ? LineFormat::sse : LineFormat::json;
}

Result<RecordFilter> filter_in(const Query& query) {
  const auto filters = event_filters(query.all("filter"));
  return filters ? RecordFilter::parse(*filters) : Result<RecordFilter>{filters.refusal()};
}

Result<void> read_numbers(const Query& query, StreamQuestion& into) {
  const auto last = query.natural("last");
  if (!last) return last.refusal();
  into.last = *last;
  const auto heartbeat = query.natural("heartbeat");
  if (!heartbeat) return heartbeat.refusal();
  if (heartbeat->value_or(0) > kHeartbeatMax)
    return Refusal{Errc::invalid, fmt::format("heartbeat: at most {} seconds", kHeartbeatMax)};
  into.heartbeat = std::chrono::seconds{heartbeat->value_or(0)};
  return {};
}

}  // namespace

Result<StreamQuestion> read_stream_question(const Request& request, WallTime now, const Cluster& cluster) {
  const Query& query = request.target.query;
  if (auto known = check_parameters(request.target.text); !known) return known.refusal();
  auto filter = filter_in(query);
  if (!filter) return filter.refusal();
  StreamQuestion question{.filter = std::move(*filter), .follow = query.flag("follow")};
  if (query.flag("strict")) question.checked_filters = *event_filters(query.all("filter"));
  const auto from = moment_in(query, "from", now, Bound::from, cluster);
  const auto to = moment_in(query, "to", now, Bound::to, cluster);
  if (!from || !to) return from ? to.refusal() : from.refusal();
  question.from = *from;
  question.to = *to;
  const auto after = position_in(request);
  if (!after) return after.refusal();
  question.after = *after;
  const auto format = format_in(request);
  if (!format) return format.refusal();
  question.format = *format;
  if (auto read = read_numbers(query, question); !read) return read.refusal();
  return question;
}

}  // namespace skein
