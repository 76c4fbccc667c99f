// why.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "runtime/api/json/record_json.h"
#include "tools/skein/commands/log_tail.h"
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

int answer_why(Session& session, std::optional<control::Kind> kind, const WhyFlags& flags) {
  const auto format = parse_format(flags.read.format);
  if (!format) return session.misuse(format.refusal().text);
  control::Question moment;
  if (auto put = flags.read.put_moment(moment, session); !put) return session.refuse(put.refusal());
  control::WhyRequest request;
  request.set_typed(flags.typed);
  if (moment.has_at()) *request.mutable_at() = moment.at();
  const auto report = ask_why(session, request, kind);
  if (!report) return session.fail(report.refusal());
  Terminal& console = session.console;
  if (*format == Format::json) {
    for (const control::WhyStep& step : report->steps) print_events(console, step.record());
  } else if (flags.records) {
    print_why_records(console, *report);
  } else if (report->explanation.sentence().empty()) {
    console.err << "This daemon is of a release before 0.3. It lists records, and may name the wrong cause.\n";
    print_why_records(console, *report);
  } else {
    print_explanation(console, report->explanation);
  }
  return kDone;
}

void add_why_flags(CLI::App& command, Session& session, std::optional<control::Kind> kind, const char* name) {
  const auto flags = std::make_shared<WhyFlags>();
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
                                   {"network", control::NETWORKS}})
    add_why_flags(*why->add_subcommand(name, std::string{"Explain the state of a "} + name), session, kind, name);
  why->require_subcommand(0, 1);
}

}  // namespace skein::cli
