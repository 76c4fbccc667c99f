#include "tools/skein/commands/log_tail.h"

#include <algorithm>
#include <chrono>
#include <ostream>
#include <utility>

#include "events/base/text_encoding.h"
#include "runtime/event_stream/log_line.h"
#include "tools/skein/client/checked_filters.h"
#include "tools/skein/client/event_names.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/client/updated_fields.h"
#include "tools/skein/format/change_text.h"
#include "tools/skein/format/record_text.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/ship/log_follower.h"
#include "tools/skein/ship/log_lines.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kRetryAfter{500};
constexpr std::uint64_t kLinesOfTerminal = 20;
constexpr std::uint64_t kFirstWindow = 64, kWindowGrowth = 8;

using Records = EventNames::Records;

class Printer {
 public:
  Printer(Session& session, const LogTailFlags& flags)
      : console_{session.console},
        names_{session},
        fields_{session},
        short_{session.console.terminal && flags.format.empty()} {}

  void print(const Records& records) {
    if (short_) names_.look_at(records);
    fields_.look_at(records);
    for (const Record& record : records) print(record);
    if (!records.empty()) last_ = {records.rbegin()->index(), hex(records.rbegin()->digest())};
    console_.out.flush();
  }
  const LogMark& last() const { return last_; }

 private:
  void print(const Record& record) {
    if (!short_ && std::ranges::any_of(record.events(), is_removal)) names_.look_at(one(record));
    for (const Event& event : record.events()) {
      const Printable line =
          short_ ? short_event_text(console_, record, event, {names_.of(event), names_.of(record.origin())})
                 : event_text(console_, record, event, is_removal(event) ? names_.of(event) : "");
      console_.out << with_changed_fields(console_, line, fields_.of(record, event)) << '\n';
    }
  }
  static Records one(const Record& record) {
    Records out;
    *out.Add() = record;
    return out;
  }

  Terminal& console_;
  EventNames names_;
  UpdatedFields fields_;
  const bool short_;
  LogMark last_;
};

// Prints the records of one connection, and sets `request.from` to the next one.
Result<void> print_stream(Session& session, control::SubscribeRequest& request, Printer& printer) {
  return session.client->subscribe(request, [&](const control::RecordBatch& batch) {
    printer.print(batch.records());
    request.set_from(batch.next());
    return bool{session.console.out};
  });
}

// When the daemon stops, a follower waits and continues without gap or repetition. `answered`: it has answered before.
Result<void> print_from(Session& session, control::SubscribeRequest& request, Printer& printer, bool answered) {
  const std::uint64_t begun = request.from();
  auto done = print_stream(session, request, printer);
  bool told = false;
  answered = answered || request.from() != begun;
  while (!done && request.follow() && done.refusal().code == Errc::unavailable && answered) {
    if (!told)
      session.console.err << done.refusal().text << "\nWaiting for a connection, to continue from " << request.from()
                          << ".\n";
    told = true;
    session.console.pause(kRetryAfter);
    const std::uint64_t at = request.from();
    done = check_same_log(session, printer.last());
    if (done) done = print_stream(session, request, printer);
    if (request.from() != at) told = false;
  }
  return done;
}

// The first index to print: the later one of both flags. 0: the oldest record.
Result<std::uint64_t> first_index(Session& session, const LogTailFlags& flags) {
  std::uint64_t first = 0;
  for (const auto& typed : {flags.from, flags.since}) {
    if (!typed) continue;
    const auto found = first_index_typed(session, *typed);
    if (!found) return found.refusal();
    first = std::max(first, found->value());
  }
  return first;
}

// The index after the last one to print, of the records that the log has. `request` gets a definite beginning.
Result<std::uint64_t> end_index(Session& session, const LogTailFlags& flags, control::SubscribeRequest& request) {
  const auto state = session.client->node_state();
  if (!state) return state.refusal();
  if (request.from() == 0) request.set_from(oldest_index(*state));
  if (!flags.to) return state->index() + 1;
  const auto end = end_index_typed(session, *flags.to);
  if (!end) return end.refusal();
  return std::min(end->value(), state->index() + 1);
}

// Keeps the last `count` events. Each event becomes a record of its own.
void keep_last(Records& events, const Records& more, std::uint64_t count) {
  for (const Record& record : more)
    for (const Event& event : record.events()) {
      Record& one = *events.Add();
      one.set_index(record.index());
      one.set_term(record.term());
      one.set_at_ns(record.at_ns());
      one.set_digest(record.digest());
      *one.mutable_origin() = record.origin();
      *one.add_events() = event;
    }
  const auto size = static_cast<std::uint64_t>(events.size());
  if (size > count) events.DeleteSubrange(0, static_cast<int>(size - count));
}

// The last `count` events before `end` that pass the filters, found by growing steps backwards. `request` then begins
// after them.
Result<Records> last_events(Session& session, control::SubscribeRequest& request, std::uint64_t count,
                            std::uint64_t end) {
  const std::uint64_t first = request.from();
  if (end <= first) return Records{};
  request.set_from(end);
  for (std::uint64_t window = std::max(kFirstWindow, std::min(count, end));; window *= kWindowGrowth) {
    control::SubscribeRequest look = request;
    look.set_follow(false);
    look.set_from(std::max(first, end > window ? end - window : 1));
    look.set_records_max(end - look.from());
    Records events;
    const auto done = session.client->subscribe(look, [&](const control::RecordBatch& batch) {
      keep_last(events, batch.records(), count);
      return true;
    });
    if (!done) return done.refusal();
    if (static_cast<std::uint64_t>(events.size()) >= count || look.from() == first) return events;
  }
}

// How many of the last events to print: as typed, or a screenful on a terminal.
Result<std::optional<std::uint64_t>> wanted_events(const Session& session, const LogTailFlags& flags) {
  if (flags.last == "all") return std::optional<std::uint64_t>{};
  if (flags.last) {
    const auto count = parse_natural(*flags.last);
    if (!count)
      return Refusal{Errc::invalid, in_quotes(*flags.last) + " is not a number of events; use -n 50 or -n all"};
    return std::optional{*count};
  }
  const bool looks = session.console.terminal && flags.format.empty() && !flags.from && !flags.since;
  return looks ? std::optional{kLinesOfTerminal} : std::nullopt;
}

// A filter may match only dropped records, so an empty result does not show that there were no such events.
void warn_of_dropped_records(Session& session, const LogTailFlags& flags) {
  if (flags.filters.empty() || flags.from || flags.since) return;
  if (const auto state = session.client->node_state(); state && oldest_index(*state) > 1)
    session.console.err << printable("Note: the log begins with record {}; older ones were dropped\n",
                                     oldest_index(*state));
}

Result<control::SubscribeRequest> request_of(Session& session, const LogTailFlags& flags) {
  control::SubscribeRequest request;
  const auto filters = checked_filters(session, flags.filters, flags.follow);
  if (!filters) return filters.refusal();
  request.mutable_filter()->Assign(filters->begin(), filters->end());
  const auto first = first_index(session, flags);
  if (!first) return first.refusal();
  request.set_from(*first);
  request.set_follow(flags.follow);
  return request;
}

}  // namespace

void print_events(Terminal& console, const Record& record) {
  for (int event = 0; event < record.events_size(); ++event)
    console.out << Printable::json(log_line(record, event)) << '\n';
}

int tail_log(Session& session, const LogTailFlags& flags) {
  if (flags.to && flags.follow) return session.misuse("give --follow or an end (--to, --until), not both");
  warn_of_dropped_records(session, flags);
  if (is_line_format(flags.format)) return tail_lines(session, flags);
  if (const auto format = parse_format(flags.format); !format) return session.misuse(format.refusal().text);
  const auto count = wanted_events(session, flags);
  if (!count) return session.misuse(count.refusal().text);
  auto request = request_of(session, flags);
  if (!request) return session.refuse(request.refusal());
  Printer printer{session, flags};
  const auto end = *count || flags.to ? end_index(session, flags, *request) : Result<std::uint64_t>{0};
  if (!end) return session.refuse(end.refusal());
  if (flags.to && *end <= request->from()) return kDone;
  if (flags.to) request->set_records_max(*end - request->from());
  if (*count) {
    const auto last = last_events(session, *request, **count, *end);
    if (!last) return session.refuse(last.refusal());
    printer.print(*last);
    if (!flags.follow) return kDone;
  }
  const bool answered = count->has_value() || (flags.follow && is_served(session));
  const auto done = print_from(session, *request, printer, answered);
  return done ? kDone : session.refuse(done.refusal());
}

}  // namespace skein::cli
