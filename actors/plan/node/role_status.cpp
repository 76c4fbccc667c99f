#include "actors/plan/node/role_status.h"

#include <fmt/format.h>

namespace skein::plan {
namespace {

constexpr const char* kSwarmIsLocked =
    "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm unlock\" to unlock "
    "it.";
constexpr const char* kNodeWasRemoved =
    "This node was removed from the swarm. Run \"docker swarm leave\" before it joins a swarm again. If the swarm was "
    "restored, the node may have joined after the backup.";
constexpr const char* kNoManagerFound =
    "This node cannot reach the leader of its swarm ({}). Its containers keep running. If a manager has a new "
    "address, run \"skein swarm reconnect ADDRESS\" on this node.";
constexpr const char* kOriginalWarning =
    "the machine that made the backup of this manager still serves the old swarm at {}. Run \"docker swarm leave "
    "--force\" there";
constexpr const char* kDrillWarning =
    "this manager is a drill of a backup: it serves no node of the real swarm. End it with \"docker swarm leave "
    "--force\"";
constexpr const char* kUnconfirmedWarning =
    "this manager was restored from a backup, and gives way if the old managers work again. If they are lost, confirm "
    "that with \"docker swarm init --force-new-cluster\"";
constexpr const char* kSharedUnconfirmedWarning =
    "this manager was restored from a backup, and that is not confirmed: while it leads, the swarm writes no backups, "
    "archives no records and orders no certificates. If the old managers are lost, run \"docker swarm init "
    "--force-new-cluster\" here, and then promote the other managers again";

}  // namespace

std::vector<NodeWarning> warnings_of(const MemberStatus& member) {
  const std::optional<RestoreNote>& restore = member.file.restore;
  std::vector<NodeWarning> all = member.warnings;
  if (restore && restore->status.mode == RestoreMode::drill)
    all.push_back(node_warning(NodeWarning::RESTORED, kDrillWarning));
  if (restore && restore->status.mode == RestoreMode::unconfirmed)
    all.push_back(node_warning(NodeWarning::RESTORED,
                               restore->status.gives_way() ? kUnconfirmedWarning : kSharedUnconfirmedWarning));
  if (member.original_leads)
    all.push_back(node_warning(NodeWarning::ORIGINAL_SERVES, fmt::format(kOriginalWarning, member.file.original_addr)));
  return all;
}

std::string error_of(const MemberStatus& member, bool is_manager) {
  if (member.removed) return kNodeWasRemoved;
  return member.why_no_leader.empty() || is_manager ? "" : fmt::format(kNoManagerFound, member.why_no_leader);
}

Result<void> may_back_up(const RoleStatus& status) {
  if (status.member) return {};
  return status.locked ? Refusal{Errc::unavailable, kSwarmIsLocked} : not_in_a_swarm();
}

Refusal nothing_to_back_up() {
  return {Errc::unavailable, "This node is not a swarm manager: there is nothing to back up"};
}

Refusal not_in_a_swarm() { return {Errc::unavailable, "This node is not part of a swarm"}; }

Refusal shutting_down() { return {Errc::unavailable, "the node is shutting down"}; }

Refusal swarm_still_works(const std::vector<std::string>& working) {
  return {Errc::conflict, fmt::format("the swarm of this backup still works (managers at {}), so it is not replaced. "
                                      "To replace it all the same, stop its managers first",
                                      fmt::join(working, ", "))};
}

Refusal manager_may_not_leave(std::size_t managers, std::size_t reachable) {
  std::string text = "You are attempting to leave the swarm on a node that is participating as a manager. ";
  if (managers <= 1) {
    text += "Removing the last manager erases all current state of the swarm. Use `--force` to ignore this message.";
    return {Errc::unavailable, text};
  }
  if (reachable < 2 + managers / 2)
    text += fmt::format(
        "Removing this node leaves {} managers out of {}. Without a Raft quorum your swarm will be inaccessible. ",
        reachable - 1, managers);
  text +=
      "The only way to restore a swarm that has lost consensus is to reinitialize it with "
      "`--force-new-cluster`. Use `--force` to suppress this message.";
  return {Errc::unavailable, text};
}

}  // namespace skein::plan
