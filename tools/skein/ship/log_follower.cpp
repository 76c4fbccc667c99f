#include "tools/skein/ship/log_follower.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "events/base/text_encoding.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kConnectAgainAfter{500};
constexpr std::size_t kGatheredLineBytes = std::size_t{512} << 10;

// Removes the complete lines from `bytes` and returns them.
std::vector<EventLine> lines_in(std::string& bytes) {
  std::vector<EventLine> lines;
  std::size_t begin = 0;
  for (std::size_t end = 0; (end = bytes.find('\n', begin)) != std::string::npos; begin = end + 1)
    if (auto line = parse_event_line(bytes.substr(begin, end - begin))) lines.push_back(*std::move(line));
  bytes.erase(0, begin);
  return lines;
}

Result<void> read_lines(Session& session, const EngineClient::Call& call, const LogFollower::Take& take) {
  std::string bytes;
  return session.engine().stream(call, [&](std::string_view more) {
    bytes += more;
    const std::vector<EventLine> lines = lines_in(bytes);
    return lines.empty() || take(lines);
  });
}

std::string stream_path(const LogFollower::Options& options) {
  std::string path = "/skein/v2/log?follow=" + std::string{options.follow ? "1" : "0"};
  for (const auto& [key, value] : options.query) path += "&" + key + "=" + percent_encode(value);
  return options.after.empty() ? path : path + "&after=" + options.after;
}

// A stream that breaks off cannot carry its cause. If the records after `position` were dropped, a new request says so.
Refusal cause_of_break(Session& session, const std::string& position, const Refusal& seen) {
  if (seen.code != Errc::unavailable || position.empty()) return seen;
  const auto again = read_lines(session, {.path = "/skein/v2/log?after=" + position},
                                [](const std::vector<EventLine>&) { return false; });
  return !again && again.refusal().code == Errc::not_found ? again.refusal() : seen;
}

}  // namespace

std::optional<EventLine> parse_event_line(std::string text) {
  EventLine line{.text = std::move(text)};
  line.json = Json::parse(line.text, nullptr, false);
  if (!line.json.is_object()) return std::nullopt;
  const Json& event = line.json.contains("data") ? line.json["data"] : line.json;  // in a CloudEvent
  line.position = event.value("position", "");
  line.is_bookmark = event.value("type", "") == "Bookmark";
  if (!line.position.empty()) line.mark = {event.value("index", std::uint64_t{0}), event.value("digest", "")};
  return line;
}

// Requests a bookmark, because a record may have no events. An answer that lacks the bookmark is incomplete.
Result<void> check_same_log(Session& session, const LogMark& mark) {
  if (mark.index == 0) return {};
  bool found = false, complete = false;
  const std::string path = fmt::format("/skein/v2/log?from={0}&to={0}&heartbeat=1", mark.index);
  auto done = read_lines(session, {.path = path}, [&](const std::vector<EventLine>& lines) {
    for (const EventLine& line : lines) found = found || line.mark.digest == mark.digest;
    complete = lines.back().is_bookmark;
    return true;
  });
  if (!done) return done.refusal().code == Errc::not_found ? Result<void>{} : done;  // not_found: it cannot be checked
  if (found) return {};
  if (!complete) return Refusal{Errc::unavailable, "the daemon has stopped serving the log"};
  return Refusal{Errc::conflict, fmt::format("the log is not the one that was read before: record {} differs or is "
                                             "missing. Was a backup restored, or a new swarm created?",
                                             mark.index)};
}

bool is_served(Session& session) {
  const auto state = session.client->node_state();
  return state && state->manager();
}

Result<void> LogFollower::read_once(const Take& take) {
  if (auto same = check_same_log(session_, options_.mark); !same) return same;
  const EngineClient::Call call{
      .path = stream_path(options_), .as_reader = options_.as_reader, .gathered_bytes = kGatheredLineBytes};
  const auto done = read_lines(session_, call, [&](const std::vector<EventLine>& lines) {
    if (!take(lines)) return false;
    options_.after = lines.back().position;
    if (lines.back().mark.index != 0) options_.mark = lines.back().mark;
    // These parameters only define the start of the stream.
    std::erase_if(options_.query, [](const auto& each) { return each.first == "last" || each.first == "from"; });
    return true;
  });
  if (done) return {};
  return cause_of_break(session_, options_.after, done.refusal());
}

Result<void> LogFollower::run(const Take& take) {
  // Asked again later, "last" would mean another start, and the events in between would be missing.
  const bool starts_from_end =
      std::ranges::any_of(options_.query, [](const auto& each) { return each.first == "last"; });
  bool waits = options_.follow && !starts_from_end && is_served(session_);
  bool goes_on = true;
  std::set<std::string> told;  // the causes since the last line; the first one may be only that the stream has ended
  const Take noted = [&](const std::vector<EventLine>& lines) {
    waits = true;
    told.clear();
    return goes_on = take(lines);
  };
  for (;;) {
    auto done = read_once(noted);
    if (!goes_on || (done && !options_.follow)) return {};
    if (!done && (!options_.follow || !waits || done.refusal().code != Errc::unavailable)) return done;
    if (!done && told.insert(done.refusal().text).second)
      session_.console.err << done.refusal().text << "\nWaiting to go on.\n";
    session_.console.pause(kConnectAgainAfter);
  }
}

}  // namespace skein::cli
