#include "tools/skein/ship/log_lines.h"

#include <fmt/format.h>

#include <tuple>

#include "runtime/event_stream/moment.h"
#include "tools/skein/flags/log_filters.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/ship/log_follower.h"

namespace skein::cli {
namespace {

Result<void> add_bounds(const Session& session, const LogTailFlags& flags, LogFollower::Options& into) {
  if (flags.from && flags.since) return Refusal{Errc::invalid, "give --from or --since, not both"};
  for (const auto& [name, typed, future] : {std::tuple{"from", flags.from ? flags.from : flags.since, Future::refused},
                                            std::tuple{"to", flags.to, Future::allowed}}) {
    if (!typed) continue;
    const auto moment = parse_moment(*typed, session.console.now(), future);
    if (!moment) return moment.refusal();
    const auto* index = std::get_if<LogIndex>(&*moment);
    into.query.emplace_back(name, index ? std::to_string(index->value()) : rfc3339(std::get<WallTime>(*moment)));
  }
  return {};
}

Result<LogFollower::Options> question_of(const Session& session, const LogTailFlags& flags) {
  LogFollower::Options options{.query = {{"format", flags.format == "cloudevents" ? "cloudevents" : "json"}},
                               .after = {}};
  options.follow = flags.follow;
  if (flags.follow) options.query.emplace_back("heartbeat", "10");
  if (auto added = add_bounds(session, flags, options); !added) return added.refusal();
  const auto filters = log_filters(flags.filters);
  if (!filters) return filters.refusal();
  for (const std::string& filter : *filters) options.query.emplace_back("filter", filter);
  if (!flags.last || flags.last == "all") return options;
  if (!parse_natural(*flags.last)) return Refusal{Errc::invalid, in_quotes(*flags.last) + " is not a number of events"};
  options.query.emplace_back("last", *flags.last);
  return options;
}

}  // namespace

bool is_line_format(const std::string& format) { return format == "json-v2" || format == "cloudevents"; }

int tail_lines(Session& session, const LogTailFlags& flags) {
  auto question = question_of(session, flags);
  if (!question) return session.refuse(question.refusal());
  const auto done = LogFollower{session, std::move(*question)}.run([&](const std::vector<EventLine>& lines) {
    for (const EventLine& line : lines)
      if (!line.is_bookmark) session.console.out << Printable::json(line.text) << '\n';
    session.console.out.flush();
    return bool{session.console.out};
  });
  return done ? kDone : session.refuse(done.refusal());
}

}  // namespace skein::cli
