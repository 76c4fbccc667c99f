#include "tools/skein/commands/node_findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include "actors/plan/node/node_warnings.h"

namespace skein::cli {
namespace {

constexpr std::string_view kInfoWarning = "WARNING: ";
constexpr std::string_view kRestoredManager = "this manager ";  // how the warnings about a restore begin
constexpr std::string_view kOriginalMachine = "the machine that made the backup ";
constexpr std::string_view kSetAside = " is set aside";

// `warnings`: as the leader words them (actors/plan/node/node_warnings.h).
void judge_node_warnings(const std::string& node, std::string_view warnings, std::vector<Finding>& out) {
  if (warnings.starts_with(plan::kIdentityWarning))
    out.push_back({true, fmt::format("node {}: {}", node, warnings.substr(0, warnings.find(plan::kWarningSeparator))),
                   "its tasks run on both machines, and traffic reaches only one of them at a time",
                   "on the copy: stop skeind, remove swarm and swarm.position in its data root, start it, and join"});
  if (const std::size_t at = warnings.find(plan::kClockWarning); at != std::string_view::npos)
    out.push_back({true, fmt::format("node {}: {}", node, warnings.substr(at)),
                   "its containers and their logs have wrong times, and it may refuse valid certificates",
                   "on that node: timedatectl set-ntp true"});
}

// The cluster's time is that of the managers, who may be fewer than the nodes that disagree with them.
void judge_ready_nodes(const control::Answer& answer, std::vector<Finding>& out) {
  std::size_t ready = 0, ahead = 0, behind = 0;
  std::vector<std::string> managers;
  for (const Node& node : answer.nodes()) {
    if (node.status().state() != NodeStatus::READY) continue;
    ++ready;
    const std::string& message = node.status().message();
    judge_node_warnings(node.description().hostname(), message, out);
    if (message.find(plan::kClockWarning) != std::string::npos)
      ++(message.find(" s ahead ") != std::string::npos ? ahead : behind);
    else if (node.role() == MANAGER)
      managers.push_back(node.description().hostname());
  }
  if (2 * std::max(ahead, behind) > ready && !managers.empty())
    out.push_back(
        {true, fmt::format("the clock of most nodes differs from that of the managers {}", fmt::join(managers, ", ")),
         "the managers' clocks decide when jobs run, and which times the log shows", "check these first: timedatectl"});
}

void judge_set_aside(const Json& info, std::vector<Finding>& out) {
  for (const Json& each : info.value("Warnings", Json::array()))
    if (const std::string text = each.is_string() ? each.get<std::string>() : "";
        text.starts_with(kInfoWarning) && text.find(kSetAside) != std::string::npos)
      out.push_back({true, text.substr(kInfoWarning.size()), "the node serves everything else",
                     "see \"Set aside\" in docs/user/troubleshooting.md"});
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
  judge_set_aside(*info, out);
  const Json swarm = info->value("Swarm", Json::object());
  const bool manages = swarm.value("ControlAvailable", false);
  const std::string error = swarm.value("Error", std::string{});
  if (!manages && !error.empty()) out.push_back({true, "this node has no manager", error, {}});
  for (const Json& each : swarm.value("Warnings", Json::array())) {
    std::string warning = each.is_string() ? each.get<std::string>() : std::string{};
    if (warning.starts_with(kInfoWarning)) warning.erase(0, kInfoWarning.size());
    if (warning.starts_with(kRestoredManager)) out.push_back({false, "this manager runs from a backup", warning, {}});
    if (warning.starts_with(kOriginalMachine)) out.push_back({true, "two swarms run the same services", warning, {}});
    if (!manages) judge_node_warnings(info->value("Name", std::string{}), warning, out);
  }
  if (const Result<control::NodeStateReply> state = session.client->node_state()) judge_log(state->log(), out);
  if (!manages || !error.empty()) return out;
  control::Question question;
  question.set_kind(control::NODES);
  if (const Result<control::Answer> answer = session.ask(question)) judge_ready_nodes(*answer, out);
  return out;
}

}  // namespace skein::cli
