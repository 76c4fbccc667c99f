#include "tools/skein/ship/log_lines.h"

#include <fmt/format.h>

#include <tuple>

#include "tools/skein/client/checked_filters.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/ship/log_follower.h"

namespace skein::cli {
namespace {

Result<void> add_bounds(Session& session, const LogTailFlags& flags, LogFollower::Options& into) {
  if (flags.from && flags.since) return Refusal{Errc::invalid, "give --from or --since, not both"};
  for (const auto& [name, typed, bound] : {std::tuple{"from", flags.from ? flags.from : flags.since, Bound::from},
                                           std::tuple{"to", flags.to, Bound::to}}) {
    if (!typed) continue;
    const auto moment = moment_for_stream(session, *typed, bound);
    if (!moment) return moment.refusal();
    into.query.emplace_back(name, *moment);
  }
  return {};
}

Result<LogFollower::Options> question_of(Session& session, const LogTailFlags& flags) {
  LogFollower::Options options{.query = {{"format", flags.format == "cloudevents" ? "cloudevents" : "json"}},
                               .after = {}};
  options.follow = flags.follow;
  if (flags.follow) options.query.emplace_back("heartbeat", "10");
  if (auto added = add_bounds(session, flags, options); !added) return added.refusal();
  const auto filters = checked_filters(session, flags.filters, flags.follow);
  if (!filters) return filters.refusal();
  for (const std::string& filter : *filters) options.query.emplace_back("filter", filter);
  if (!flags.last || flags.last == "all") return options;
  if (!parse_natural(*flags.last)) return Refusal{Errc::invalid, in_quotes(*flags.last) + " is not a number of events"};
  options.query.emplace_back("last", *flags.last);
  return options;
}

}  // namespace

bool is_line_format(const std::string& format) {
  return format == "json" || format == "json-v2" || format == "cloudevents";
}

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
