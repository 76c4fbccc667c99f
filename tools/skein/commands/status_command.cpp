#include "tools/skein/commands/status_command.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

std::int64_t status_time_at(const Json& from, const char* key) {
  const Result<WallTime> time = parse_rfc3339(from.value(key, std::string{}));
  return time ? time->ns : 0;
}

Listing problem_rows(const Json& status) {
  Listing out{{{"SEVERITY", "Severity"},
               {"KIND", "Kind"},
               {"NAME", "Name"},
               {"SINCE", "Since"},
               {"PROBLEM", "What"},
               {"WHY", "Why"},
               {nullptr, "Code"},
               {nullptr, "ID"},
               {nullptr, "TaskID"}}};
  for (const Json& problem : status.at("Problems")) {
    const auto text = [&problem](const char* key) { return problem.value(key, std::string{}); };
    const std::int64_t age_ns = status_time_at(status, "Time") - status_time_at(problem, "Since");
    Cell since{human_duration(std::max<std::int64_t>(age_ns, 0))};
    // Nothing logs the beginning of this one, so it is dated by the last record.
    if (text("Code") == "no-leader") since.text = "at most " + lower(since.text);
    since.json = text("Since");
    out.add({Cell{text("Severity"), text("Severity") == "critical" ? Style::bad : Style::busy}, text("Kind"),
             text("Name"), std::move(since), text("What"), text("Why"), text("Code"), text("ID"), text("TaskID")});
  }
  return out;
}

int show_status(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.misuse(options.refusal().text);
  control::Question question;
  if (auto put = flags.put_moment(question, session); !put) return session.refuse(put.refusal());
  std::string path = "/skein/v1/status";
  if (question.at().has_index()) path += "?index=" + std::to_string(question.at().index());
  if (question.at().has_time_ns()) path += "?time=" + percent_encode(rfc3339(WallTime{question.at().time_ns()}));
  const Result<Json> status = session.engine().get(path);
  if (!status) return session.fail(status.refusal());
  const bool is_well = status->at("Problems").empty();
  if (!is_well) {
    session.console.width = 0;  // the cause is in the last column
    if (const int shown = session.show(problem_rows(*status), *options); shown != kDone) return shown;
  } else if (flags.format.empty()) {
    session.console.out << "No problems.\n";
  }
  if (status->contains("Note")) session.console.err << printable("Note: {}\n", status->value("Note", std::string{}));
  return is_well ? kDone : kFailed;
}

}  // namespace

void add_status_command(CLI::App& app, Session& session) {
  CLI::App* command = app.add_subcommand("status", "List what is wrong in the cluster; exit with 1 if anything is");
  const auto flags = std::make_shared<ReadFlags>();
  command->add_option("--format", flags->format, "Format output: table, json or a Go template");
  flags->add_at(*command);
  command->callback([=, &session] { session.action = [=, &session] { return show_status(session, *flags); }; });
}

}  // namespace skein::cli
