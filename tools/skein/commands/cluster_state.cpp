#include "tools/skein/commands/cluster_state.h"

#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <memory>

#include "events/domain/settings.h"

namespace skein::cli {

void add_list_of_cluster(CLI::App& command, Session& session, int (*list)(Session&, const ReadFlags&)) {
  const auto flags = std::make_shared<ReadFlags>();
  command.add_option("--format", flags->format, "Format output: table, json or a Go template");
  command.add_flag("-q,--quiet", flags->quiet, "Only display names");
  flags->add_at(command);
  command.callback([=, &session] { session.action = [=, &session] { return list(session, *flags); }; });
}

int list_of_cluster(Session& session, const ReadFlags& flags, const std::function<Listing(const Cluster&)>& rows) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  control::Question question;
  question.set_kind(control::CLUSTER);
  if (auto put = flags.put_moment(question, session); !put) return session.misuse(put.refusal().text);
  const auto answer = session.ask(question);
  if (!answer) return session.fail(answer.refusal());
  return session.show(rows(answer->cluster()), *options);
}

std::vector<Finding> setting_findings(Session& session) {
  control::Question question;
  question.set_kind(control::CLUSTER);
  const auto answer = session.ask(question);
  std::vector<Finding> findings;
  if (!answer || !answer->has_cluster()) return findings;
  for (const settings::Setting& setting : settings::all())
    if (!setting.recommended.empty() && !settings::is_on(answer->cluster().spec(), setting.name))
      findings.push_back({false, fmt::format("The cluster's setting {} is off.", setting.name),
                          std::string{setting.risk},
                          fmt::format("skein setting set {} {}", setting.name, setting.recommended)});
  return findings;
}

}  // namespace skein::cli
