// log tail, show, verify, replay.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <array>
#include <memory>
#include <optional>
#include <ostream>

#include "events/base/text_encoding.h"
#include "runtime/api/json/record_json.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/commands/log_erase.h"
#include "tools/skein/commands/log_report.h"
#include "tools/skein/commands/log_tail.h"
#include "tools/skein/commands/log_verify.h"
#include "tools/skein/format/log_progress.h"
#include "tools/skein/format/record_text.h"
#include "tools/skein/format/rows.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"
#include "tools/skein/ship/log_ship.h"
#include "tools/skein/usage.h"

namespace skein::cli {
namespace {

constexpr std::size_t kTypedMax = 40;  // of what is no index

int show(Session& session, const std::string& typed, const std::string& wanted) {
  const auto format = parse_format(wanted);
  if (!format) return session.misuse(format.refusal().text);
  auto index = parse_natural(typed);
  if (!index && typed.size() >= kIdPrefix)
    if (const auto command = command_record(session, typed)) index = command->index();
  if (!index || *index == 0) return session.misuse(in_quotes(shortened(typed, kTypedMax)) + " is not a log index");
  control::SubscribeRequest request;
  request.set_from(*index);
  request.set_records_max(1);
  bool found = false;
  const auto done = session.client->subscribe(request, [&](const control::RecordBatch& batch) {
    for (const Record& record : batch.records()) {
      found = true;
      if (*format == Format::json)
        print_events(session.console, record);
      else
        session.console.out << Printable::json(
                                   message_to_json(record).dump(2, ' ', false, Json::error_handler_t::replace))
                            << '\n';
    }
    return true;
  });
  if (!done) return session.fail(done.refusal());
  return found ? kDone : session.complain(fmt::format("Error: there is no record {} in the log", *index));
}

int replay(Session& session) {
  const auto report = with_log_progress(
      session.console, [&](const ControlClient::ShowProgress& progress) { return session.client->replay(progress); });
  if (!report) return session.fail(report.refusal());
  const bool same = report->replayed_digest() == report->live_digest() && !report->live_digest().empty();
  const double rate = report->seconds() > 0 ? static_cast<double>(report->events()) / report->seconds() : 0;
  session.console.out << printable(
      "{} records, {} events replayed in {:.2f} s: {:.0f} events/s\n"
      "replayed: {}\nlive:     {}\n{}\n",
      report->records(), report->events(), report->seconds(), rate, hex(report->replayed_digest()),
      hex(report->live_digest()),
      same ? fmt::format("The state rebuilt from the log equals the live state at index {}", report->index())
           : fmt::format("The state rebuilt from the log DIFFERS from the live state at index {}", report->index()));
  return same ? kDone : kFailed;
}

}  // namespace

void add_log_commands(CLI::App& app, Session& session) {
  CLI::App* log = app.add_subcommand("log", "Read the event log")->require_subcommand(1);
  CLI::App* tail_command = log->add_subcommand("tail", "Print events in order");
  const auto flags = std::make_shared<LogTailFlags>();
  add_text_option(*tail_command, "--from", flags->from, "First log index or time to show");
  add_text_option(*tail_command, "--since", flags->since,
                  "Show events since a time: 10m (ago), \"yesterday 14:00\" ...");
  add_text_option(*tail_command, "--to,--until", flags->to, "Last log index or time to show");
  add_text_option(*tail_command, "-n,--last", flags->last,
                  "Show the last n events, or all (default on a terminal: 20)");
  tail_command->add_flag("-f,--follow", flags->follow, "Follow new events");
  tail_command->add_option("--filter", flags->filters, "type=, service=, stack=, node=, principal=, command= ...")
      ->allow_extra_args(false);
  tail_command->add_option("--format", flags->format, "Format output: table, json or cloudevents");
  tail_command->callback([=, &session] { session.action = [=, &session] { return tail_log(session, *flags); }; });

  CLI::App* show_command = log->add_subcommand("show", "Print one record, by its index or the id of its command");
  const auto index = std::make_shared<std::string>();
  const auto format = std::make_shared<std::string>();
  show_command->add_option("index", *index)->required();
  show_command->add_option("--format", *format, "Format output: table or json");
  show_command->callback([=, &session] { session.action = [=, &session] { return show(session, *index, *format); }; });

  add_report_command(*log, session);
  add_ship_command(*log, session);
  add_verify_command(*log, session);
  add_erase_command(*log, session);
  add_proof_commands(*log, session);
  log->add_subcommand("replay", "Rebuild the state from the log and compare it with the live state")
      ->callback([&session] { session.action = [&session] { return replay(session); }; });
}

}  // namespace skein::cli
