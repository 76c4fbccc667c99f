// RoleStatus: what RoleMachine shows to readers, and the texts that follow from it. Pure.
#pragma once
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "actors/plan/node/node_file.h"
#include "events/base/result.h"
#include "events/domain/reasons.h"

namespace skein::plan {

enum class Role : unsigned char {
  // A node can rest in these.
  outside,
  locked,  // a manager that waits for the unlock key; its containers keep running
  worker,
  manager,
  removed,  // by the swarm; it runs no task and waits for `swarm leave`
  halted,   // a member whose restart has failed; it tries again when it is asked to follow its address
  stopped,  // the daemon shuts down
  // These last while effects are carried out.
  starting,
  founding,
  joining,
  restoring,
  unlocking,
  promoting,
  demoting,
  restarting,  // at another address, with another manager to ask, or as a forced new cluster
  leaving,
};

// What a member has learnt since its agent half was started.
struct MemberStatus {
  NodeFile file;
  bool attending = false;             // a leader has spoken to this node
  bool removed = false;               // the swarm has removed it
  bool original_leads = false;        // a majority answers at NodeFile::original_addr
  std::string why_no_leader;          // empty: it has a leader, or has not searched for long
  std::string warning;                // from the leader
  std::vector<NodeWarning> warnings;  // its parts
};

struct RoleStatus {
  Role role = Role::outside;
  bool locked = false;
  bool ending = false;                 // the daemon is to shut down
  std::optional<MemberStatus> member;  // for users. It does not change during a restart
  bool serves = false;                 // users may reach the halves that run
  NodeFile file;                       // for the halves that run, also while they start
};

// About this node: from the leader, and about its restore.
std::vector<NodeWarning> warnings_of(const MemberStatus& member);
// Why this node cannot be used, as far as the node itself knows; empty: it can.
std::string error_of(const MemberStatus& member, bool is_manager);
// Refused unless this node is a member. A worker is refused with nothing_to_back_up().
Result<void> may_back_up(const RoleStatus& status);

Refusal nothing_to_back_up();
Refusal not_in_a_swarm();
Refusal shutting_down();
// `working`: addresses of managers.
Refusal swarm_still_works(const std::vector<std::string>& working);
// For a manager that is to leave without --force.
Refusal manager_may_not_leave(std::size_t managers, std::size_t reachable);

}  // namespace skein::plan
