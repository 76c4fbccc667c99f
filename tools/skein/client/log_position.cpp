#include "tools/skein/client/log_position.h"

#include <fmt/format.h>

#include <optional>
#include <tuple>
#include <vector>

#include "events/views/log_times.h"

namespace skein::cli {
namespace {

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

}  // namespace

Result<LogIndex> first_record_since(Session& session, WallTime time) {
  const auto state = session.client->node_state();
  if (!state) return state.refusal();
  std::uint64_t low = 1, high = state->index() + 1;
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

Result<WallTime> time_typed(Session& session, const std::string& typed, Future future) {
  const auto moment = parse_moment(typed, session.console.now(), future);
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
  for (const auto& [name, text, future] :
       {std::tuple{"since", &typed.since, Future::refused}, std::tuple{"until", &typed.until, Future::allowed}}) {
    if (!*text) continue;
    const auto time = time_typed(session, **text, future);
    if (!time) return time.refusal();
    out += fmt::format("&{}={}.{:09}", name, time->ns / kSecondNs, time->ns % kSecondNs);
  }
  return out;
}

}  // namespace skein::cli
