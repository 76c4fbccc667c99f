#include "tools/skein/commands/list_command.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <vector>

#include "tools/skein/client/filtered_answer.h"
#include "tools/skein/format/filters_json.h"

namespace skein::cli {
namespace {

int list(Session& session, control::Question question, const ReadFlags& flags, const Rows& rows) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  if (auto put = flags.put_moment(question, session); !put) return session.misuse(put.refusal().text);
  const auto filters = filters_json(flags.filters);
  if (!filters) return session.misuse(filters.refusal().text);
  const auto answer = ask_filtered(session, question, *filters);
  if (!answer) return session.fail(answer.refusal());
  const bool nothing = !answer->missing().empty() && answer->tasks().empty();
  const bool whole = flags.no_trunc || (options->quiet && question.kind() == control::TASKS);  // as docker
  int code = kDone;
  if (!nothing) code = session.show(rows(*answer, {moment_shown(session, question, *answer), whole}), *options);
  if (question.of_service().empty()) return report_missing(session, *answer) ? kFailed : code;
  for (const control::Missing& missing : answer->missing())
    code = session.complain("no such service: " + missing.typed());
  return code;
}

// Tasks by the ids of their services and nodes.
Listing unresolved_rows(control::Answer answer, const RowOptions& options) {
  answer.clear_nodes();
  answer.clear_services();
  for (SpecVersion& spec : *answer.mutable_specs()) spec.mutable_spec()->set_name(spec.service_id());
  return task_rows(answer, options);
}

control::Question question_of(control::Kind kind) {
  control::Question question;
  question.set_kind(kind);
  return question;
}

}  // namespace

void add_ps(CLI::App& parent, Session& session, bool of_nodes) {
  CLI::App* ps =
      parent.add_subcommand("ps", of_nodes ? "List tasks running on one or more nodes, defaults to current node"
                                           : "List the tasks of one or more services");
  const auto flags = std::make_shared<ReadFlags>();
  const auto names = std::make_shared<std::vector<std::string>>();
  CLI::Option* named = ps->add_option(of_nodes ? "nodes" : "services", *names);
  if (!of_nodes) named->required();
  flags->add_list(*ps);
  ps->add_flag("--no-trunc", flags->no_trunc, "Do not truncate output");
  const auto by_id = std::make_shared<bool>(false);
  ps->add_flag("--no-resolve", *by_id, "Do not map IDs to Names");
  ps->callback([=, &session] {
    session.action = [=, &session] {
      control::Question question = question_of(control::TASKS);
      for (std::string name : *names)
        *(of_nodes ? question.add_of_node() : question.add_of_service()) = std::move(name);
      if (names->empty()) {
        const auto state = session.client->node_state();
        if (!state) return session.fail(state.refusal());
        question.add_of_node(state->node_id());
      }
      return list(session, question, *flags, *by_id ? Rows{unresolved_rows} : Rows{task_rows});
    };
  });
}

void add_list(CLI::App& parent, Session& session, control::Kind kind, const Rows& rows) {
  CLI::App* ls = parent.add_subcommand("ls", "List " + parent.get_name() + "s");
  const auto flags = std::make_shared<ReadFlags>();
  flags->add_list(*ls);
  if (kind == control::NETWORKS) ls->add_flag("--no-trunc", flags->no_trunc, "Do not truncate the output");
  ls->callback(
      [=, &session] { session.action = [=, &session] { return list(session, question_of(kind), *flags, rows); }; });
}

}  // namespace skein::cli
