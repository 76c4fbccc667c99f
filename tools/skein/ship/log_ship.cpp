#include "tools/skein/ship/log_ship.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <ostream>

#include "tools/skein/client/checked_filters.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/ship/ship_cursor.h"
#include "tools/skein/ship/shipped_event.h"

namespace skein::cli {
namespace {

constexpr std::chrono::milliseconds kFirstRetry{500}, kLastRetry{30000};
constexpr const char* kHeartbeatSeconds = "10";  // how often the cursor is updated while no event passes the filter

class Shipping {
 public:
  Shipping(Session& session, EventSink& sink, ShipCursor& cursor) : session_{session}, sink_{sink}, cursor_{cursor} {}

  bool take(const EventLines& lines) {
    for (const EventLines& batch : shipped_batches(lines)) send(batch);
    if (!refusal_ && lines.back().is_bookmark) note(cursor_.move_on(lines.back()));
    return !refusal_;
  }
  const std::optional<Refusal>& refusal() const { return refusal_; }

 private:
  void note(const Result<void>& done) {
    if (!done) refusal_ = done.refusal();
  }
  // Divides events that are too large for the destination. A single one is sent without its details.
  void send(const EventLines& events) {
    if (refusal_) return;
    Result<void> sent = deliver(events);
    const bool too_large = !sent && sent.refusal().code == Errc::exhausted;
    if (too_large && events.size() > 1) {
      const auto middle = events.begin() + static_cast<std::ptrdiff_t>(events.size() / 2);
      send(EventLines(events.begin(), middle));
      send(EventLines(middle, events.end()));
      return;
    }
    if (too_large) {
      const EventLine& event = events.front();
      session_.console.err << printable("Event {} has {} bytes, and is sent without its details: {}\n", event.position,
                                        event.text.size(), sent.refusal().text);
      session_.console.err.flush();
      sent = deliver(EventLines(1, without_details(event)));
    }
    note(sent);
    if (sent) note(cursor_.move_on(events.back()));
  }
  // Repeats the events while the destination is unavailable.
  Result<void> deliver(const EventLines& events) {
    auto sent = sink_.send(events);
    bool told = false;
    for (auto pause = kFirstRetry; !sent && sent.refusal().code == Errc::unavailable;
         pause = std::min(pause * 2, kLastRetry)) {
      if (!told) session_.console.err << sent.refusal().text << "\nTrying again until it succeeds.\n";
      session_.console.err.flush();
      told = true;
      session_.console.pause(pause);
      sent = sink_.send(events);
    }
    if (told && sent) session_.console.err << "Shipping goes on.\n";
    return sent;
  }

  Session& session_;
  EventSink& sink_;
  ShipCursor& cursor_;
  std::optional<Refusal> refusal_;
};

Result<ShipCursor> open_cursor(Session& session, const ShipFlags& flags) {
  if (!flags.cursor.empty()) return ShipCursor::open(flags.cursor);
  auto cursor = ShipCursor::open(default_cursor(flags));
  if (!cursor || !cursor->position().empty()) return cursor;
  if (auto done = cursor->inherit(shared_default_cursor(flags.sink.destination)); !done) return done.refusal();
  if (!cursor->position().empty())
    session.console.err << printable(
        "Continuing after position {}, which release 0.2 stored for this destination. To begin elsewhere, give a new "
        "--cursor.\n",
        cursor->position());
  return cursor;
}

// The first run begins at --from. Later ones continue after the cursor.
Result<LogFollower::Options> place_to_begin(Session& session, const ShipFlags& flags, const ShipCursor& cursor) {
  LogFollower::Options options{
      .query = {{"heartbeat", kHeartbeatSeconds}}, .after = cursor.position(), .as_reader = true};
  options.follow = !flags.once;
  options.mark = cursor.mark();
  if (flags.format == "cloudevents") options.query.emplace_back("format", "cloudevents");
  const auto filters = checked_filters(session, flags.filters, true);
  if (!filters) return filters.refusal();
  // Only a warning, because an object of that name may be created later.
  if (const auto known = checked_filters(session, flags.filters, false);
      !known && known.refusal().code == Errc::invalid)
    session.console.err << "WARNING: " << known.refusal().text << '\n';
  for (const std::string& filter : *filters) options.query.emplace_back("filter", filter);
  if (flags.from && !options.after.empty())
    session.console.err << printable(
        "--from is ignored: the cursor {} continues after position {}. To begin elsewhere, remove it.\n", cursor.path(),
        options.after);
  if (!options.after.empty() || !flags.from) return options;
  const auto moment = moment_for_stream(session, *flags.from, Bound::from);
  if (!moment) return moment.refusal();
  const auto state = session.client->node_state();
  if (const auto index = parse_natural(*moment); index && state && state->manager() && *index > state->index() + 1)
    session.console.err << printable("WARNING: the log ends at record {}; the records before {} will not be shipped\n",
                                     state->index(), *index);
  options.query.emplace_back("from", *moment);
  return options;
}

int end_shipping(Session& session, const Refusal& why) {
  if (why.code != Errc::conflict) return session.refuse(why);
  return session.complain("Error: " + why.text + " Then ship it to a new file, index or topic, with a new --cursor.");
}

int ship(Session& session, ShipFlags flags) {
  if (flags.format != "json" && flags.format != "cloudevents") return session.misuse("--format: json or cloudevents");
  if (!flags.rotate_size.empty()) {
    const auto size = parse_size(flags.rotate_size);
    if (!size) return session.misuse(size.refusal().text);
    flags.sink.rotate_size = *size;
  }
  if (flags.cursor == flags.sink.destination) return session.misuse("--cursor needs a file of its own");
  const auto sink = open_sink(flags.sink);
  if (!sink) return session.refuse(sink.refusal());
  auto cursor = open_cursor(session, flags);
  if (!cursor) return session.complain("Error: " + cursor.refusal().text);
  for (const LogMark& mark : {cursor->mark(), (*sink)->resume_after(cursor->position())})
    if (auto same = check_same_log(session, mark); !same) return end_shipping(session, same.refusal());
  auto begin = place_to_begin(session, flags, *cursor);
  session.console.err.flush();
  if (!begin) return session.refuse(begin.refusal());
  Shipping shipping{session, **sink, *cursor};
  const auto done =
      LogFollower{session, std::move(*begin)}.run([&](const EventLines& lines) { return shipping.take(lines); });
  if (shipping.refusal()) return session.complain("Error: " + shipping.refusal()->text);
  return done ? kDone : end_shipping(session, done.refusal());
}

}  // namespace

void add_ship_command(CLI::App& log, Session& session) {
  CLI::App* command = log.add_subcommand("ship", "Send events to a file or another system, at least once each");
  const auto flags = std::make_shared<ShipFlags>();
  command
      ->add_option("destination", flags->sink.destination,
                   "/FILE, syslog:, syslog+tcp://HOST:PORT, https://HOST/PATH (webhook), loki+https://HOST, "
                   "elasticsearch+https://HOST/INDEX/_bulk, splunk+https://HOST, kafka://HOST:PORT/TOPIC, "
                   "nats://HOST:PORT/SUBJECT")
      ->required();
  command->add_option("--cursor", flags->cursor, "File that stores how far it came (default in /var/lib/skein-ship)");
  add_text_option(*command, "--from", flags->from,
                  "Where the first run begins: an index or a moment (default: oldest)");
  command->add_option("--filter", flags->filters, "As of log tail")->allow_extra_args(false);
  command->add_option("--format", flags->format, "json or cloudevents");
  command->add_flag("--once", flags->once, "End when all existing events were sent");
  command->add_option("--rotate-size", flags->rotate_size, "File: begin a new one at this size (100M)");
  command->add_option("--keep", flags->sink.keep, "File: how many older ones to keep (default 5)");
  command->add_option("--header-file", flags->sink.header_file, "HTTP: file with headers, such as Authorization: ...");
  command->add_option("--secret-file", flags->sink.secret_file, "Webhook: file with the key that signs requests");
  command->add_option("--client-config", flags->sink.client_config,
                      "Kafka, NATS: file with NAME=VALUE settings of their clients, such as passwords");
  command->add_option("--certificates", flags->sink.certificates, "HTTP: folder with *.crt of additional authorities");
  command->callback([=, &session] { session.action = [=, &session] { return ship(session, *flags); }; });
}

}  // namespace skein::cli
