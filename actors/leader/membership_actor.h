// The membership actor: keeps Raft's membership equal to the nodes' desired roles.
//
// stands for   Raft's membership, on the leader, for one term
// receives     FoldedRecords     a node's desired role or its role differs
//              ManagerOffer      from a node's actor: its manager half listens, or there is none
//              MembershipTick    from itself while a step is awaited
//              ProposalResult    of its own steps
// sends        ChangePeers, HandOver to the log; AskAggregate (demotions) to the leadership actor
// supervised   by leadership; ends with the term; rebuilt from the seed. Nodes repeat their offers to every new leader
// invariants   one step at a time (actors/plan/node/membership.h). A node's role changes in the same record
//              that changes Raft's membership, so the two never differ. Its
//              records name their author "roster", a released name
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "actors/base/messages.h"
#include "actors/base/peer_table.h"

namespace caf {
class local_actor;
}

namespace skein {

struct MembershipTick {
  std::uint64_t generation = 0;
};
using MembershipActor = serves<void(FoldedRecords), void(ManagerOffer), void(MembershipTick), void(ProposalResult)>;

struct MembershipArgs {
  std::string node_id;
  std::shared_ptr<const LeaderSeed> seed;
  std::shared_ptr<const PeerTable> table;
  LeadLog log;
  AggregateRouter router;
};

MembershipActor spawn_membership(caf::local_actor& parent, MembershipArgs args);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MembershipTick)
