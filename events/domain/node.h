// The node aggregate: one machine of the swarm, what it is asked to be and what is known of it.
//
//   JoinNode      -> NodeJoined | (nothing)           by enrolment, once the join token was checked
//   UpdateNode    -> NodeSpecChanged | (nothing)      refused: revision, demoting the last manager or losing quorum
//   RemoveNode    -> NodeRemoved                      refused: a manager; ready and not forced
//   DescribeNode  -> NodeDescribed | (nothing)
//   SetNodeStatus -> NodeStatusChanged | (nothing)
//   ReadmitNode   -> NodeReadmitted                   an expired certificate may be renewed for a while
//   (address)     NodeAddressed        the leader gave it an address on the ingress network
//   (attach)      NodeContainerAttached   a container of its own is on networks of the swarm, or has left them
//   (role)        NodeRoleChanged      once Raft's membership and the certificate followed the wish
//
// spec.role is the wish, role is the fact. Heartbeats are not events; only a changed verdict is.
// Not here: what becomes of the node's tasks (task::orphan, decided by the node's actor), leadership and reachability
// of managers (Raft knows). Source: swarmkit manager/controlapi/node.go, swarm-features section 2. Pure: any thread.
#pragma once
#include <cstddef>

#include "events/base/ids.h"
#include "events/domain/decision.h"
#include "events/proto/commands.pb.h"
#include "events/proto/events.pb.h"
#include "events/proto/state.pb.h"

namespace skein::node {

// What the node itself does not know but a decision about it needs.
struct NodeFacts {
  std::size_t managers = 0;    // nodes whose wished role is MANAGER, this one included
  bool in_raft = false;        // this node is a member of the Raft group
  bool quorum_without = true;  // the group keeps its quorum when this node leaves it
};

inline bool is_down_or_disconnected(const Node& node) {
  return node.status().state() == NodeStatus::DOWN || node.status().state() == NodeStatus::DISCONNECTED;
}

// The first event of a node. `joined.spec.role` is set to `joined.role`.
Event joined(const NodeId& id, NodeJoined joined);

// A node that comes with the token of managers joins as a worker that is to be promoted. Nothing if it has joined.
Result<Decision> decide(const Node& state, const JoinNode& command, const DecideContext& context);
Result<Decision> decide(const Node& state, const ReadmitNode& command, const DecideContext& context);
Result<Decision> decide(const Node& state, const UpdateNode& command, const NodeFacts& facts,
                        const DecideContext& context);
Result<Decision> decide(const Node& state, const RemoveNode& command, const NodeFacts& facts,
                        const DecideContext& context);
Result<Decision> decide(const Node& state, const DescribeNode& command, const DecideContext& context);
Result<Decision> decide(const Node& state, const SetNodeStatus& command, const DecideContext& context);

// The role that a node's certificate says and that it acts in: a manager's as soon as that is wished, and until Raft
// has let go of it.
NodeRole acting_role(const Node& state);

// Its address on the ingress network (CIDR). Nothing if it has that one already.
Result<Decision> address(const Node& state, const std::string& ingress_address);

// One of its own containers is on `container.networks` now; none: it has left. Nothing if the log says so already.
Result<Decision> attach(const Node& state, const AttachedContainer& container);

// The node now has `role`; manager_addr ("host:port") goes with MANAGER. Nothing if it had it already.
Result<Decision> observe_role(const Node& state, NodeRole role, const std::string& manager_addr);

// Its manager half is lost for good: it is a worker now and wished to be one. Nothing if both are so.
Result<Decision> lose_manager(const Node& state);

void evolve(Node& state, const Event& event, const RecordHead& head);

}  // namespace skein::node
