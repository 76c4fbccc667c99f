#include "tools/skein/commands/node_findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string>

#include "events/domain/reasons.h"

namespace skein::cli {
namespace {

void judge_warning(const std::string& node, const NodeWarning& warning, std::vector<Finding>& out) {
  switch (warning.reason()) {
    case NodeWarning::SHARED_IDENTITY:
      return out.push_back(
          {true, fmt::format("node {}: {}", node, warning.text()),
           "its tasks run on both machines, and traffic reaches only one of them at a time",
           "on the copy: stop skeind, remove swarm and swarm.position in its data root, start it, and join"});
    case NodeWarning::CLOCK_AHEAD:
    case NodeWarning::CLOCK_BEHIND:
      return out.push_back({true, fmt::format("node {}: {}", node, warning.text()),
                            "its containers and their logs have wrong times, and it may refuse valid certificates",
                            "on that node: timedatectl set-ntp true"});
    case NodeWarning::RESTORED:
      return out.push_back({false, "this manager runs from a backup", warning.text(), {}});
    case NodeWarning::ORIGINAL_SERVES:
      return out.push_back({true, "two swarms run the same services", warning.text(), {}});
    case NodeWarning::SET_ASIDE:
      return out.push_back({true, warning.text(), "the node serves everything else",
                            "see \"Set aside\" in docs/user/troubleshooting.md"});
    default:
      return;
  }
}

// A daemon of 0.3 has them only among the texts of `docker info`.
std::vector<NodeWarning> own_warnings(const Result<control::NodeStateReply>& state, const Json& info) {
  if (state && !state->node_warnings().empty()) return {state->node_warnings().begin(), state->node_warnings().end()};
  std::vector<NodeWarning> all;
  for (const Json& each : info.value("Warnings", Json::array()))
    if (each.is_string()) all.append_range(reasons::warnings({}, each.get<std::string>()));
  return all;
}

bool is_from_leader(const NodeWarning& warning) { return warning.reason() <= NodeWarning::SHARED_IDENTITY; }

// The cluster's time is that of the managers, who may be fewer than the nodes that disagree with them.
void judge_ready_nodes(const control::Answer& answer, std::vector<Finding>& out) {
  std::size_t ready = 0, ahead = 0, behind = 0;
  std::vector<std::string> managers;
  for (const Node& node : answer.nodes()) {
    if (node.status().state() != NodeStatus::READY) continue;
    ++ready;
    const std::size_t wrong_before = ahead + behind;
    for (const NodeWarning& warning : reasons::warnings(node.status())) {
      if (is_from_leader(warning)) judge_warning(node.description().hostname(), warning, out);
      if (warning.reason() == NodeWarning::CLOCK_AHEAD) ++ahead;
      if (warning.reason() == NodeWarning::CLOCK_BEHIND) ++behind;
    }
    if (ahead + behind == wrong_before && node.role() == MANAGER) managers.push_back(node.description().hostname());
  }
  if (2 * std::max(ahead, behind) > ready && !managers.empty())
    out.push_back(
        {true, fmt::format("the clock of most nodes differs from that of the managers {}", fmt::join(managers, ", ")),
         "the managers' clocks decide when jobs run, and which times the log shows", "check these first: timedatectl"});
}

void judge_log(const LogStatus& log, std::vector<Finding>& out) {
  if (!log.error().empty())
    out.push_back({true, "this manager cannot archive or drop old records: " + log.error(),
                   "it keeps them, and its log grows",
                   log.archive().empty() ? "skein log verify --deep"
                                         : "make " + log.archive() + " a folder with free space on this machine"});
  if (!log.held_by().empty())
    out.push_back({false,
                   "old records are kept for " + log.held_by(),
                   "the log is older or larger than its retention allows",
                   {}});
}

}  // namespace

std::vector<Finding> node_findings(Session& session) {
  std::vector<Finding> out;
  const Result<Json> info = session.engine().get("/info");
  if (!info || !info->is_object()) return out;
  const Json swarm = info->value("Swarm", Json::object());
  const bool manages = swarm.value("ControlAvailable", false);
  const std::string error = swarm.value("Error", std::string{});
  if (!manages && !error.empty()) out.push_back({true, "this node has no manager", error, {}});
  const Result<control::NodeStateReply> state = session.client->node_state();
  for (const NodeWarning& warning : own_warnings(state, *info))
    if (!manages || !is_from_leader(warning)) judge_warning(info->value("Name", std::string{}), warning, out);
  if (state) judge_log(state->log(), out);
  if (!manages || !error.empty()) return out;
  control::Question question;
  question.set_kind(control::NODES);
  if (const Result<control::Answer> answer = session.ask(question)) judge_ready_nodes(*answer, out);
  return out;
}

}  // namespace skein::cli
