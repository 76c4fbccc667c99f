#include "tools/skein/client/log_position.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <tuple>
#include <vector>

#include "events/base/nearest_word.h"
#include "events/domain/log_retention.h"
#include "events/domain/tags.h"
#include "events/views/log_times.h"
#include "runtime/history/command_search.h"

namespace skein::cli {
namespace {

Result<control::Answer> cluster_answer(Session& session) {
  control::Question question;
  question.set_kind(control::CLUSTER);
  return session.ask(question);
}

// The time of the record at `index`, or of the next one that exists; nullopt: the log ends before it.
Result<std::optional<WallTime>> time_at(Session& session, const control::NodeStateReply& state, std::uint64_t index) {
  const std::vector<TimeSetBack> set_back{state.set_back().begin(), state.set_back().end()};
  control::SubscribeRequest request;
  request.set_from(index);
  request.set_records_max(1);
  std::optional<WallTime> time;
  const auto done = session.client->subscribe(request, [&](const control::RecordBatch& batch) {
    if (!batch.records().empty()) time = corrected_time(set_back, batch.records(0));
    return true;
  });
  if (!done) return done.refusal();
  return time;
}

// Records before the oldest one may be of this time, too.
Result<void> check_not_dropped(Session& session, WallTime time) {
  const auto answer = cluster_answer(session);
  if (!answer) return answer.refusal();
  if (time.ns > answer->cluster().dropped().last_at_ns()) return {};
  return log_retention::refusal(answer->cluster());
}

Result<void> check_not_dropped(Session& session, LogIndex index) {
  const auto state = session.client->node_state();
  if (!state) return state.refusal();
  if (oldest_index(*state) == 1 || index.value() >= oldest_index(*state)) return {};
  const auto answer = cluster_answer(session);
  return answer ? log_retention::refusal(answer->cluster()) : answer.refusal();
}

}  // namespace

Result<Moment> moment_typed(Session& session, const std::string& typed, Bound bound) {
  Result<Moment> moment = parse_moment(typed, session.console.now(), bound);
  if (moment || is_index_or_time(typed) || !tags::check_name(typed)) return moment;
  const auto answer = cluster_answer(session);
  if (!answer) return moment;  // a worker has no tags
  if (const Tag* tag = tags::find(answer->cluster(), typed)) return moment_of_tag(*tag, bound);
  std::vector<std::string> names;
  for (const Tag& tag : answer->cluster().tags()) names.push_back(tag.name());
  if (names.empty()) return moment;
  return invalid(moment.refusal().text + "; there is no tag of this name either" + did_you_mean(typed, names));
}

Result<control::Moment> state_moment(Session& session, const std::string& typed) {
  const auto moment = moment_typed(session, typed, Bound::at);
  if (!moment) return moment.refusal();
  control::Moment out;
  if (const auto* index = std::get_if<LogIndex>(&*moment))
    out.set_index(index->value());
  else
    out.set_time_ns(std::get<WallTime>(*moment).ns);
  return out;
}

Result<Record> command_record(Session& session, const std::string& typed) {
  return find_command(
      [&session](const auto& request, const auto& take) { return session.client->subscribe(request, take); }, typed);
}

std::uint64_t oldest_index(const control::NodeStateReply& state) {
  return std::max<std::uint64_t>(1, state.log().first_index());
}

Result<LogIndex> first_record_since(Session& session, WallTime time) {
  const auto state = session.client->node_state();
  if (!state) return state.refusal();
  const std::uint64_t oldest = oldest_index(*state);
  if (oldest > 1)
    if (auto kept = check_not_dropped(session, time); !kept) return kept.refusal();
  std::uint64_t low = oldest, high = state->index() + 1;
  while (low < high) {
    const std::uint64_t middle = low + (high - low) / 2;
    const auto at = time_at(session, *state, middle);
    if (!at) return at.refusal();
    if (*at && **at < time)
      low = middle + 1;
    else
      high = middle;
  }
  return LogIndex{low};
}

Result<LogIndex> first_index_typed(Session& session, const std::string& typed) {
  const auto moment = moment_typed(session, typed, Bound::from);
  if (!moment) return moment.refusal();
  if (const auto* index = std::get_if<LogIndex>(&*moment)) return *index;
  return first_record_since(session, std::get<WallTime>(*moment));
}

Result<LogIndex> end_index_typed(Session& session, const std::string& typed) {
  const auto moment = moment_typed(session, typed, Bound::to);
  if (!moment) return moment.refusal();
  if (const auto* index = std::get_if<LogIndex>(&*moment)) {
    const Result<void> kept = check_not_dropped(session, *index);
    return kept ? Result<LogIndex>{next(*index)} : kept.refusal();
  }
  return first_record_since(session, WallTime{std::get<WallTime>(*moment).ns + 1});
}

Result<std::string> moment_for_stream(Session& session, const std::string& typed, Bound bound) {
  const auto moment = moment_typed(session, typed, bound);
  if (!moment) return moment.refusal();
  const auto* index = std::get_if<LogIndex>(&*moment);
  if (index != nullptr && bound == Bound::to)
    if (auto kept = check_not_dropped(session, *index); !kept) return kept.refusal();
  return index ? std::to_string(index->value()) : rfc3339(std::get<WallTime>(*moment));
}

Result<WallTime> time_typed(Session& session, const std::string& typed, Bound bound) {
  const auto moment = moment_typed(session, typed, is_index_or_time(typed) ? bound : Bound::at);  // a tag's own record
  if (!moment) return moment.refusal();
  if (const auto* time = std::get_if<WallTime>(&*moment)) return *time;
  const LogIndex index = std::get<LogIndex>(*moment);
  if (index.value() == 0) return WallTime{};  // docker's value for "from the beginning"
  const auto state = session.client->node_state();
  if (!state) return state.refusal();
  const auto time = time_at(session, *state, index.value());
  if (!time) return time.refusal();
  if (!*time) return Refusal{Errc::invalid, fmt::format("there is no record {} in the log", index.value())};
  return **time;
}

Result<std::string> time_range(Session& session, const TimeRange& typed) {
  std::string out;
  for (const auto& [name, text, bound] :
       {std::tuple{"since", &typed.since, Bound::from}, std::tuple{"until", &typed.until, Bound::to}}) {
    if (!*text) continue;
    const auto time = time_typed(session, **text, bound);
    if (!time) return time.refusal();
    out += fmt::format("&{}={}.{:09}", name, time->ns / kSecondNs, time->ns % kSecondNs);
  }
  return out;
}

}  // namespace skein::cli
