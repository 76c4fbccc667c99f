// The leadership actor: starts the actors that only a leader runs, and is the only way to reach them.
//
// stands for   this node's term as leader, or the lack of one
// receives     Lead             from the view actor: this node's own term has begun; the whole state
//              LeadLost         from the view actor
//              Folded           from the view actor: records of this term. Each change goes to the actors it concerns,
//                               then each proposer gets its result
//              Submit           from the forwarder: a command. Answered once; "unavailable" if this node does not lead
//              AskTask          for a task, by way of its service's actor
//              TrafficCounted   from the routes actor, for a service's actor
//              AskAggregate     for any other aggregate: starts its actor if it has none
//              Attends, NodeSaid, NodeHungUp   from the endpoint: an agent's session, for the node's actor
//              ReadLogsOf, LogCreditFor        from one node's actor to another's
//              Passivated, ServiceGone, ManagerOffer, ImageSeen   from children
//              RollBack         from a service whose update failed
//              EndpointChosen   by the networks actor's answer: the endpoint of a new service is complete
//              ProposalResult   of the objects it creates
// sends        LookForLeader to this node's session; to its children what concerns them; Propose (the first record of
//              nodes, services, networks, secrets and configs; state digests) to the log
// supervised   by the root; its end ends the process
// restarts as  Lead: everything below is rebuilt from the seed at every change of leader, so recovery is not special
// children     those of term_actors.h; one node actor per node; one service actor
//              per service, also for a removed one that still has tasks; aggregate actors for the cluster, networks,
//              secrets and configs while something concerns them. They end with the term.
// invariants   commands are remembered by id: a repeated one gets the first outcome, also while the first is under way
#pragma once
#include <memory>
#include <string>

#include "actors/base/node_messages.h"
#include "actors/base/peer_table.h"
#include "actors/plan/node/liveness.h"

namespace caf {
class actor_system;
}

namespace skein {

struct LeadershipArgs {
  std::string node_id;
  WorldPtr world;
  LeaderSeeker agent;  // this node's own: told when it leads
  std::shared_ptr<const PeerTable> table;
  std::int64_t restart_grace_ns = plan::kRestartGraceDefault_ns;  // for a node whose daemon was killed
};

LeadershipActor spawn_leadership(caf::actor_system& system, LeadershipArgs args);

}  // namespace skein
