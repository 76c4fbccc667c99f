#include "tools/skein/commands/change_commands.h"

#include <CLI/CLI.hpp>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "runtime/api/json/change_json.h"
#include "runtime/query/spec_state.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/format/change_text.h"
#include "tools/skein/format/record_text.h"

namespace skein::cli {
namespace {

constexpr std::size_t kFieldsInRow = 6;

struct DiffFlags {
  std::string from, format;
  std::optional<std::string> to, stack, service;
  bool show_values = false, complete = false;
};

Result<void> put_typed_moment(Session& session, const std::string& typed, control::Moment& into) {
  auto moment = state_moment(session, typed);
  if (!moment) return moment.refusal();
  into = *std::move(moment);
  return {};
}

void print_diff(Terminal& console, const ChangeReport& report) {
  console.out << printable("{} index {} ({}) and index {} ({}){}\n",
                           report.objects().empty() ? "No differences between" : "Between", report.from_index(),
                           time_text(report.from_ns()), report.to_index(), time_text(report.to_ns()),
                           report.objects().empty() ? "." : ":");
  print_changes(console, report);
  if (report.search_limited())
    console.err << "Some authors were not found in the part of the log that was searched; --complete searches all.\n";
}

int run_diff(Session& session, const DiffFlags& flags) {
  const auto format = parse_format(flags.format);
  if (!format) return session.misuse(format.refusal().text);
  if (flags.stack == "" || flags.service == "") return session.misuse("--stack and --service need a name");
  control::DiffRequest request;
  Result<void> typed = put_typed_moment(session, flags.from, *request.mutable_from());
  if (typed && flags.to) typed = put_typed_moment(session, *flags.to, *request.mutable_to());
  if (!typed) return session.refuse(typed.refusal());
  request.set_stack(flags.stack.value_or(""));
  request.set_service(flags.service.value_or(""));
  request.set_show_values(flags.show_values);
  request.set_complete(flags.complete);
  const auto report = session.client->diff(request);
  if (!report) return session.refuse(report.refusal());
  if (*format == Format::json)
    session.console.out << Printable::json(dump(changes_to_json(*report))) << '\n';
  else
    print_diff(session.console, *report);
  return has_differences(*report) ? kDiffers : kDone;
}

struct ServiceHistoryFlags {
  std::string service, format;
  std::optional<std::string> since;
  bool details = false, show_values = false, no_trunc = false;
};

int run_service_history(Session& session, const ServiceHistoryFlags& flags) {
  const auto listing = parse_listing(flags.format, false);
  if (!listing) return session.misuse(listing.refusal().text);
  if (flags.details && !flags.format.empty()) return session.misuse("give --details or --format, not both");
  control::ServiceHistoryRequest request;
  request.set_service(flags.service);
  request.set_show_values(flags.show_values);
  if (flags.since)
    if (Result<void> typed = put_typed_moment(session, *flags.since, *request.mutable_since()); !typed)
      return session.refuse(typed.refusal());
  const auto history = session.client->service_history(request);
  if (!history) return session.refuse(history.refusal());
  if (!flags.since && history->from_index() != 0)
    session.console.err << "The log has no records up to index " << history->from_index() << " any more.\n";
  if (listing->format == Format::json) {
    const ChangeAuthors authors = authors_in(*history);
    for (const ObjectChange& version : history->objects())
      session.console.out << Printable::json(dump(object_change_to_json(version, authors))) << '\n';
    return kDone;
  }
  if (flags.details || (flags.show_values && flags.format.empty()))
    return print_changes(session.console, *history), kDone;
  const std::size_t names_max = flags.no_trunc ? std::numeric_limits<std::size_t>::max() : kFieldsInRow;
  return session.show(version_rows(*history, names_max), *listing);
}

}  // namespace

void add_diff_command(CLI::App& app, Session& session) {
  CLI::App* command =
      app.add_subcommand("diff", "Show which specs differ between two moments, and who changed them (status 2 if any)");
  const auto flags = std::make_shared<DiffFlags>();
  command->add_option("--from", flags->from, "The earlier moment: 10m (ago), \"yesterday 14:00\", a log index, a tag")
      ->required();
  add_text_option(*command, "--to", flags->to, "The later moment (default now)");
  add_text_option(*command, "--stack", flags->stack, "Only the objects of this stack");
  add_text_option(*command, "--service", flags->service, "Only this service");
  command->add_option("--format", flags->format, "Format output: table or json");
  command->add_flag("--show-values", flags->show_values, kShowValuesHelp);
  command->add_flag("--complete", flags->complete, "Search the whole log for authors, however long it takes");
  command->callback([=, &session] { session.action = [=, &session] { return run_diff(session, *flags); }; });
}

void add_service_history_command(CLI::App& service, Session& session) {
  CLI::App* command = service.add_subcommand("history", "List the versions of a service, also of a removed one");
  const auto flags = std::make_shared<ServiceHistoryFlags>();
  add_text_option(*command, "--since", flags->since, "Begin with the version at this moment");
  command->add_flag("--details", flags->details, "Show the old and new value of each changed field");
  command->add_option("--format", flags->format, "Format output: table, json or a Go template");
  command->add_flag("--no-trunc", flags->no_trunc, "Name all changed fields");
  command->add_flag("--show-values", flags->show_values, kShowValuesHelp);
  command->add_option("service", flags->service)->required();
  command->callback([=, &session] { session.action = [=, &session] { return run_service_history(session, *flags); }; });
}

}  // namespace skein::cli
