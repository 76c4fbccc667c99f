#include "tools/skein/commands/path_command.h"

#include <CLI/CLI.hpp>
#include <ostream>

#include "runtime/query/path_rows.h"
#include "tools/skein/commands/cluster_state.h"
#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

int list_paths(Session& session, const ReadFlags& flags) {
  const auto options = flags.listing();
  if (!options) return session.complain(options.refusal().text);
  if (flags.at) return session.misuse("paths are not in the log, so --at cannot show them");
  const auto reply = session.client->survey(control::SurveyRequest::PATHS);
  if (!reply) return session.fail(reply.refusal());
  Listing out{{{"FROM", "From"},
               {"TO", "To"},
               {"PATH", "Path"},
               {"BY", "By"},
               {"ROUND TRIP", "RoundTrip"},
               {"MTU", "MTU"},
               {"TRAFFIC", "Traffic"}}};
  for (const PathRow& row : path_rows(reply->paths()))
    out.add({row.from, row.to, row.path, row.by, row.round_trip, row.mtu, row.traffic});
  const int shown = session.show(out, *options);
  if (!reply->paths().note().empty()) session.console.err << printable("{}\n", reply->paths().note());
  for (const Problem& problem : reply->paths().problems())
    session.console.err << printable("{}: {}; {}\n", problem.name(), problem.what(), problem.why());
  return shown;
}

}  // namespace

void add_path_command(CLI::App& node, Session& session) {
  add_list_of_cluster(*node.add_subcommand("paths", "List the paths between nodes, with their MTU"), session,
                      list_paths);
}

}  // namespace skein::cli
