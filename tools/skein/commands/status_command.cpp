#include "tools/skein/commands/status_command.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "runtime/api/json/json_out.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

Listing problem_rows(const control::SurveyReply& status) {
  Listing out{{{"SEVERITY", "Severity"},
               {"KIND", "Kind"},
               {"NAME", "Name"},
               {"SINCE", "Since"},
               {"PROBLEM", "What"},
               {"WHY", "Why"},
               {nullptr, "Code"},
               {nullptr, "ID"},
               {nullptr, "TaskID"}}};
  for (const Problem& problem : status.problems()) {
    Cell since{human_duration(std::max<std::int64_t>(status.at_ns() - problem.since_ns(), 0))};
    // Nothing logs the beginning of this one, so it is dated by the last record.
    if (problem.code() == "no-leader") since.text = "at most " + lower(since.text);
    since.json = time_json(problem.since_ns()).get<std::string>();
    out.add({problem.severity() == Problem::CRITICAL ? Cell{"critical", Style::bad} : Cell{"warning", Style::busy},
             problem.kind(), problem.name(), std::move(since), problem.what(), problem.why(), problem.code(),
             problem.object_id(), problem.task_id()});
  }
  return out;
}

int show_status(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.misuse(options.refusal().text);
  control::Question question;
  if (auto put = flags.put_moment(question, session); !put) return session.refuse(put.refusal());
  const auto status = session.client->survey_at(control::SurveyRequest::PROBLEMS, question.at());
  if (!status) return session.fail(status.refusal());
  const bool is_well = status->problems().empty();
  if (!is_well) {
    session.console.width = 0;  // the cause is in the last column
    if (const int shown = session.show(problem_rows(*status), *options); shown != kDone) return shown;
  } else if (flags.format.empty()) {
    session.console.out << "No problems.\n";
  }
  if (!status->note().empty()) session.console.err << printable("Note: {}\n", status->note());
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
