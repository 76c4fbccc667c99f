#include "tools/skein/commands/log_report.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "events/domain/spec/spec_changes.h"
#include "events/views/event_targets.h"
#include "tools/skein/client/checked_filters.h"
#include "tools/skein/client/event_names.h"
#include "tools/skein/client/log_position.h"
#include "tools/skein/format/csv_line.h"
#include "tools/skein/format/report_rows.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr int kUpdatesPerRequest = 10'000;  // of one request
constexpr std::size_t kChangesInRowMax = 20;
constexpr std::int64_t kAccessAfterCommandNs = 5'000'000'000;  // a later one may be about a local network

struct ReportFlags {
  std::optional<std::string> from, to;
  std::vector<std::string> people, objects, stacks, secrets, filters;
  std::string format;
};

bool changes_spec(const Event& event) {
  return event.has_service_updated() || event.has_service_rolled_back() || event.has_node_spec_changed() ||
         event.has_cluster_spec_changed() || event.has_secret_relabelled() || event.has_config_relabelled();
}

// "image: web:1 -> web:2, replicas: 1 -> 3"
std::string changes_in_row(const ObjectChange& object) {
  std::string text;
  const auto count = static_cast<std::size_t>(object.fields_size());
  for (std::size_t i = 0; i < std::min(count, kChangesInRowMax); ++i)
    text += (i == 0 ? "" : ", ") + change_text(object.fields(static_cast<int>(i)));
  return count > kChangesInRowMax ? text + " and " + std::to_string(count - kChangesInRowMax) + " more" : text;
}

class ReportPrinter {
 public:
  // Without options, it prints CSV.
  ReportPrinter(Session& session, std::optional<ListingOptions> options)
      : session_{session}, options_{std::move(options)}, names_{session} {}

  void begin() {
    control::Question question;
    question.set_kind(control::NODES);
    if (const auto nodes = session_.ask(question))
      for (const Node& node : nodes->nodes()) hostnames_[node.id()] = node.description().hostname();
    if (options_) return;
    std::vector<std::string> headings;
    for (const Column& column : report_columns()) headings.emplace_back(column.key);
    session_.console.out << csv_line(headings);
  }

  Result<void> take(const EventNames::Records& records) {
    names_.look_at(records);
    Changes changes = changes_in(records);
    for (const Record& record : records)
      for (const Event& event : record.events()) {
        if (repeats_network_command(record, event)) continue;
        if (event.has_service_canary_progressed() && std::ranges::any_of(record.events(), changes_spec)) continue;
        const std::string& node = record.origin().node_id();
        const ReportContext context{names_.of(event), hostnames_.contains(node) ? hostnames_[node] : node,
                                    changes[{record.index(), event.id()}]};
        add(report_row(record, event, context, is_table() ? ReportFor::people : ReportFor::programs));
      }
    return options_ && !is_table() ? print() : Result<void>{};
  }

  Result<void> end() { return is_table() ? print() : Result<void>{}; }

 private:
  using Changes = std::map<std::pair<std::uint64_t, std::string>, std::string>;  // by record and object

  // Docker's API logs "network create" and "network rm" as accesses, since the network may be local. Those of a
  // cluster's network follow the record of the command.
  bool repeats_network_command(const Record& record, const Event& event) {
    const auto key = [&origin = record.origin()](const std::string& action, const std::string& name) {
      return std::array{origin.principal(), origin.via(), action, name};
    };
    if (event.has_network_created())
      network_commands_[key("network create", event.network_created().spec().name())] = record.at_ns();
    if (event.has_network_removed()) network_commands_[key("network rm", names_.of(event))] = record.at_ns();
    const AccessLogged& access = event.access_logged();
    if (!event.has_access_logged() || !access.refusal().empty()) return false;
    const auto command = network_commands_.extract(key(access.action(), access.name()));
    return !command.empty() && record.at_ns() - command.mapped() <= kAccessAfterCommandNs;
  }
  bool is_table() const {
    return options_ && (options_->form ? options_->headings : options_->format == Format::table);
  }
  void add(const std::vector<std::string>& row) {
    if (options_)
      rows_.add({row.begin(), row.end()});
    else
      session_.console.out << csv_line(row);
  }
  Result<void> print() { return std::exchange(rows_, Listing{report_columns()}).print(session_.console, *options_); }

  // If the daemon cannot say, the row describes the new spec.
  Changes changes_in(const EventNames::Records& records) {
    Changes changes;
    control::ChangedFieldsRequest request;
    const auto ask = [&] {
      if (const auto report = session_.client->changed_fields(request))
        for (const ObjectChange& object : report->objects())
          changes[{object.by(), object.id()}] = changes_in_row(object);
      request.Clear();
    };
    for (const Record& record : records) {
      if (std::ranges::any_of(record.events(), changes_spec)) request.add_index(record.index());
      if (request.index_size() == kUpdatesPerRequest) ask();
    }
    if (!request.index().empty()) ask();
    return changes;
  }

  Session& session_;
  const std::optional<ListingOptions> options_;
  EventNames names_;
  std::map<std::string, std::string> hostnames_;
  std::map<std::array<std::string, 4>, std::int64_t> network_commands_;  // when; by user, program, action and name
  Listing rows_{report_columns()};
};

std::vector<std::string> report_filters(const ReportFlags& flags) {
  std::vector<std::string> filters{"by=" + std::string{kByPeople}};
  for (const auto& [key, values] : {std::pair{"principal=", &flags.people},
                                    {"object=", &flags.objects},
                                    {"stack=", &flags.stacks},
                                    {"secret=", &flags.secrets},
                                    {"", &flags.filters}})
    for (const std::string& value : *values) filters.push_back(key + value);
  return filters;
}

// nullopt: the range has no records.
Result<std::optional<control::SubscribeRequest>> report_request(Session& session, const ReportFlags& flags) {
  const auto filters = checked_filters(session, report_filters(flags), false);
  if (!filters) return filters.refusal();
  const auto state = session.client->node_state();
  if (!state) return state.refusal();
  const LogIndex oldest{oldest_index(*state)};
  const auto from = flags.from ? first_index_typed(session, *flags.from) : Result<LogIndex>{oldest};
  const auto end = flags.to ? end_index_typed(session, *flags.to) : Result<LogIndex>{kOpenEnd};
  if (!from || !end) return from ? end.refusal() : from.refusal();
  const LogIndex first = *from == LogIndex{} ? oldest : *from;
  if (flags.from && *end < first) return invalid("--to is before --from");
  if (!flags.from && oldest > LogIndex{1})
    session.console.err << printable("WARNING: the report begins at record {}; older ones were dropped\n",
                                     oldest.value());
  if (*end <= first) return std::optional<control::SubscribeRequest>{};
  control::SubscribeRequest request;
  request.mutable_filter()->Assign(filters->begin(), filters->end());
  request.set_from(first.value());
  if (flags.to) request.set_records_max(end->value() - first.value());
  return std::optional{request};
}

Result<std::optional<ListingOptions>> report_options(const std::string& format) {
  if (format == "csv") return std::optional<ListingOptions>{};
  if (!parse_format(format) && format.find("{{") == std::string::npos)
    return invalid("unknown format " + in_quotes(format) + ": use table, json, csv or a Go template");
  auto options = parse_listing(format, false);
  if (!options) return options.refusal();
  return std::optional{*std::move(options)};
}

// Dropped accesses have no person and no object, so the filters would hide that the report is incomplete.
Result<void> warn_of_dropped_accesses(Session& session, control::SubscribeRequest request) {
  request.clear_filter();
  request.add_filter("type=AccessesDropped");
  std::uint64_t count = 0;
  auto done = session.client->subscribe(request, [&count](const control::RecordBatch& batch) {
    for (const Record& record : batch.records())
      for (const Event& event : record.events()) count += event.accesses_dropped().count();
    return true;
  });
  if (count > 0)
    session.console.err << printable("WARNING: {} accesses in this range were too many to be logged\n", count);
  return done;
}

int print_report(Session& session, const ReportFlags& flags) {
  auto options = report_options(flags.format);
  if (!options) return session.misuse(options.refusal().text);
  const auto request = report_request(session, flags);
  if (!request) return session.refuse(request.refusal());
  ReportPrinter printer{session, *std::move(options)};
  printer.begin();
  Result<void> printed;
  const auto take = [&](const control::RecordBatch& batch) {
    printed = printer.take(batch.records());
    return printed && bool{session.console.out};
  };
  if (const auto& wanted = *request) {
    Result<void> done = session.client->subscribe(*wanted, take);
    if (done) done = warn_of_dropped_accesses(session, *wanted);
    if (!done) return session.refuse(done.refusal());
  }
  if (printed) printed = printer.end();
  if (!printed) return session.complain(printed.refusal().text);
  session.console.out.flush();
  return session.console.out ? kDone : session.complain("Error: the report could not be written completely");
}

}  // namespace

void add_report_command(CLI::App& log, Session& session) {
  CLI::App* command = log.add_subcommand("report", "List what people did: commands, accesses and refusals");
  const auto flags = std::make_shared<ReportFlags>();
  const auto add_list = [&](const char* name, std::vector<std::string>& into, const char* help) {
    command->add_option(name, into, help)->allow_extra_args(false);
  };
  add_list("--person", flags->people, "Only what this person did");
  add_list("--object", flags->objects, "Only what was done to this service, node, container ..., by name or id");
  add_list("--stack", flags->stacks, "Only what was done to the objects of this stack");
  add_list("--secret", flags->secrets, "Only what was done to this secret, and to services and tasks that have it");
  add_list("--filter", flags->filters, "As in \"log tail\": node=, via=, reason= ...");
  add_text_option(*command, "--from,--since", flags->from, "First time or log index: 7d (ago), 2026-03-01, a tag ...");
  add_text_option(*command, "--to,--until", flags->to, "Last time or log index");
  command->add_option("--format", flags->format, "Format output: table, json, csv or a Go template");
  command->callback([=, &session] { session.action = [=, &session] { return print_report(session, *flags); }; });
}

}  // namespace skein::cli
