// why.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/api/json/record_json.h"
#include "tools/skein/commands/log_tail.h"
#include "tools/skein/commands/route_commands.h"
#include "tools/skein/commands/why_search.h"
#include "tools/skein/format/record_text.h"
#include "tools/skein/format/rows.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/session.h"
#include "tools/skein/usage.h"

namespace skein::cli {
namespace {

struct WhyFlags {
  std::string typed;
  ReadFlags read;
  bool records = false;
  bool is_route = false;
};

void print_why_records(Terminal& console, const WhyReport& report) {
  console.out << report.name << "  " << report.id << "\n\n";
  if (report.cut_short) console.out << "     ...  older causes omitted\n";
  for (const control::WhyStep& step : report.steps) console.out << step_text(console, step);
}

void print_explanation(Terminal& console, const control::Explanation& explanation) {
  console.out << dressed(console, Style::strong, explanation.sentence()) << "\n";
  for (const std::string& note : explanation.notes()) console.out << note << "\n";
  if (!explanation.steps().empty()) console.out << "\n";
  std::size_t type_width = 0;
  for (const control::ExplainedStep& step : explanation.steps()) type_width = std::max(type_width, step.type().size());
  for (const control::ExplainedStep& step : explanation.steps()) {
    const std::string folded =
        step.folded() == 0 ? ""
                           : fmt::format(" (after {} routine step{})", step.folded(), step.folded() == 1 ? "" : "s");
    console.out << cut(console, fmt::format("{:>8}  {}  {:<{}}  {}{}", step.index(), time_text(step.at_ns()),
                                            step.type(), type_width, step.text(), folded))
                << "\n";
    for (const std::string& detail : step.details())
      console.out << cut(console, fmt::format("{:>12}{}", "", detail)) << "\n";
  }
}

// A name with a dot or a slash that is no other object may be that of a route.
Result<WhyReport> ask_why_or_route(Session& session, control::WhyRequest request, std::optional<control::Kind> kind,
                                   bool is_route) {
  Result<WhyReport> report = is_route ? Refusal{} : ask_why(session, request, kind);
  const bool may_be_route = !kind && request.typed().find_first_of("./") != std::string::npos;
  if (!is_route && (report || !may_be_route)) return report;
  const Result<ExplainedRoute> route = explain_route(session, request);
  if (!route) return is_route ? route.refusal() : report.refusal();
  request.set_typed(route->service_id);
  report = ask_why(session, request, control::SERVICES);
  if (!report) return report;
  control::Explanation& explanation = report->explanation;
  std::vector<std::string> notes{route->sentences.begin() + 1, route->sentences.end()};
  notes.push_back(explanation.sentence());
  notes.insert(notes.end(), explanation.notes().begin(), explanation.notes().end());
  explanation.set_sentence(route->sentences.front());
  explanation.mutable_notes()->Assign(notes.begin(), notes.end());
  return report;
}

int answer_why(Session& session, std::optional<control::Kind> kind, const WhyFlags& flags) {
  const auto format = parse_format(flags.read.format);
  if (!format) return session.misuse(format.refusal().text);
  control::Question moment;
  if (auto put = flags.read.put_moment(moment, session); !put) return session.refuse(put.refusal());
  control::WhyRequest request;
  request.set_typed(flags.typed);
  if (moment.has_at()) *request.mutable_at() = moment.at();
  const auto report = ask_why_or_route(session, request, kind, flags.is_route);
  if (!report) return session.fail(report.refusal());
  Terminal& console = session.console;
  if (*format == Format::json) {
    for (const control::WhyStep& step : report->steps) print_events(console, step.record());
  } else if (flags.records) {
    print_why_records(console, *report);
  } else {
    print_explanation(console, report->explanation);
  }
  return kDone;
}

void add_why_flags(CLI::App& command, Session& session, std::optional<control::Kind> kind, const char* name) {
  const auto flags = std::make_shared<WhyFlags>();
  flags->is_route = std::string_view{name} == "route";
  command.add_option(name, flags->typed);
  command.add_option("--format", flags->read.format, "Format output: table, or json for the events");
  command.add_flag("--records", flags->records, "List every record with its ids, without the sentence");
  flags->read.add_at(command);
  command.callback([=, &command, &session] {
    if (session.action) return;  // a kind was said
    session.action = [=, &command, &session] {
      if (flags->typed.empty()) return session.misuse(with_usage(command, "specify what to explain"));
      return answer_why(session, kind, *flags);
    };
  });
}

}  // namespace

void add_why_command(CLI::App& app, Session& session) {
  CLI::App* why = app.add_subcommand("why", "Explain the state of an object: what caused it, and who");
  add_why_flags(*why, session, std::nullopt, "object");
  using Kinds = std::pair<const char*, control::Kind>;
  for (const auto& [name, kind] : {Kinds{"task", control::TASKS},
                                   {"service", control::SERVICES},
                                   {"node", control::NODES},
                                   {"stack", kWhyOfStack},
                                   {"secret", control::SECRETS},
                                   {"config", control::CONFIGS},
                                   {"network", control::NETWORKS},
                                   {"volume", control::VOLUMES}})
    add_why_flags(*why->add_subcommand(name, std::string{"Explain the state of a "} + name), session, kind, name);
  add_why_flags(*why->add_subcommand("route", "Explain where requests for a host and path go"), session, std::nullopt,
                "route");
  why->require_subcommand(0, 1);
}

}  // namespace skein::cli
