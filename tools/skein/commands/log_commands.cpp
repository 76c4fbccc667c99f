// log tail, show, verify, replay; why.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <array>
#include <memory>
#include <optional>
#include <ostream>

#include "events/base/text_encoding.h"
#include "runtime/api/json/record_json.h"
#include "tools/skein/commands/log_tail.h"
#include "tools/skein/commands/why_search.h"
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
  const auto index = parse_natural(typed);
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

// What `call` returns. If the user has a terminal, it shows meanwhile how far the daemon is.
template <class Call>
auto with_progress(Session& session, const Call& call) {
  if (!session.console.err_terminal) return call({});
  LogProgressLine line{session.console};
  return call([&line](const LogProgress& now) { line.show(now); });
}

int verify(Session& session, const control::VerifyRequest& request) {
  const auto report = with_progress(
      session, [&](const ControlClient::ShowProgress& progress) { return session.client->verify(request, progress); });
  if (!report) return session.fail(report.refusal());
  if (report->repaired() > 0)
    session.console.out << printable("{} damaged records were replaced by copies from another manager\n",
                                     report->repaired());
  session.console.out << printable("{} records verified in {:.2f} s: the chain is intact\n", report->records(),
                                   report->seconds());
  if (request.deep() && !report->deep())
    return session.complain("This daemon is of an earlier release: payloads and snapshots were not checked");
  if (request.deep())
    session.console.out << printable("{} payloads and {} snapshots are intact, and the records give the same state\n",
                                     report->payloads(), report->snapshots());
  return kDone;
}

int replay(Session& session) {
  const auto report = with_progress(
      session, [&](const ControlClient::ShowProgress& progress) { return session.client->replay(progress); });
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

int explain(Session& session, std::optional<control::Kind> kind, const std::string& typed, const ReadFlags& flags) {
  const auto format = parse_format(flags.format);
  if (!format) return session.misuse(format.refusal().text);
  control::Question moment;
  if (auto put = flags.put_moment(moment, session.console); !put) return session.misuse(put.refusal().text);
  control::WhyRequest request;
  request.set_typed(typed);
  if (moment.has_at()) *request.mutable_at() = moment.at();
  const auto report = ask_why(session, request, kind);
  if (!report) return session.fail(report.refusal());
  Terminal& console = session.console;
  if (*format == Format::table) console.out << report->name << "  " << report->id << "\n\n";
  if (report->cut_short && *format == Format::table) console.out << "     ...  older causes omitted\n";
  for (const control::WhyStep& step : report->steps) {
    if (*format == Format::json)
      print_events(console, step.record());
    else
      console.out << step_text(console, step);
  }
  return kDone;
}

void add_why_options(CLI::App& command, Session& session, std::optional<control::Kind> kind, const char* name) {
  const auto typed = std::make_shared<std::string>();
  const auto flags = std::make_shared<ReadFlags>();
  command.add_option(name, *typed);
  command.add_option("--format", flags->format, "Format output: table or json");
  flags->add_at(command);
  command.callback([=, &command, &session] {
    if (session.action) return;  // a kind was said
    session.action = [=, &command, &session] {
      if (typed->empty()) return session.misuse(with_usage(command, "specify a task, service or node"));
      return explain(session, kind, *typed, *flags);
    };
  });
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
  tail_command->add_option("--filter", flags->filters, "type=, service=, node=, principal=, aggregate=, id= ...")
      ->allow_extra_args(false);
  tail_command->add_option("--format", flags->format, "Format output: table, json, json-v2 or cloudevents");
  tail_command->callback([=, &session] { session.action = [=, &session] { return tail_log(session, *flags); }; });

  CLI::App* show_command = log->add_subcommand("show", "Print one record with all its events");
  const auto index = std::make_shared<std::string>();
  const auto format = std::make_shared<std::string>();
  show_command->add_option("index", *index)->required();
  show_command->add_option("--format", *format, "Format output: table or json");
  show_command->callback([=, &session] { session.action = [=, &session] { return show(session, *index, *format); }; });

  add_ship_command(*log, session);
  CLI::App* verify_command = log->add_subcommand("verify", "Check that the whole log is intact");
  const auto request = std::make_shared<control::VerifyRequest>();
  verify_command->add_flag_callback(
      "--deep", [=] { request->set_deep(true); }, "Check payloads, snapshots and the state that they hold, too");
  verify_command->add_flag_callback(
      "--repair", [=] { request->set_repair(true); }, "Replace damaged records by copies from another manager");
  verify_command->callback([=, &session] { session.action = [=, &session] { return verify(session, *request); }; });
  add_proof_commands(*log, session);
  log->add_subcommand("replay", "Rebuild the state from the log and compare it with the live state")
      ->callback([&session] { session.action = [&session] { return replay(session); }; });
}

void add_why_command(CLI::App& app, Session& session) {
  CLI::App* why = app.add_subcommand(
      "why", "Explain the state of an object: the events that led to it, back to the command and its user");
  add_why_options(*why, session, std::nullopt, "object");
  using Kinds = std::pair<const char*, control::Kind>;
  for (const auto& [name, kind] :
       {Kinds{"task", control::TASKS}, {"service", control::SERVICES}, {"node", control::NODES}})
    add_why_options(*why->add_subcommand(name, std::string{"Explain the state of a "} + name), session, kind, name);
  why->require_subcommand(0, 1);
}

}  // namespace skein::cli
