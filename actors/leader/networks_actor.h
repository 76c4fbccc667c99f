// The networks actor: the swarm's addresses, and what each node is told of its networks.
//
// stands for   the address books of all overlay networks, on the leader, for one term
// receives     FoldedRecords     every record; what holds addresses, and who needs to know, follows from it
//              AssignOnNetworks  from the scheduler: a task that found a node and needs addresses
//              WantVirtualIps    from the leadership actor, before a service is created or updated
//              EndpointUnused    that came to nothing
//              NodeListens       from a node actor whose session opened: answered with the whole
//              AwaitRound        from a node actor: answered after the next round of messages to the nodes
//              NodeIsTrue        from a node actor: how far its node's kernel is true
//              DrainTask         from a node actor: a task is to stop; answered when all nodes know, or it takes long
//              AttachContainers  from a node actor: containers of its node alone that want to be on networks
//              TellNodes         from itself: changes have gathered, or the pause after a large round is over
//              LookAtLeases      from itself: a quarantine, a lease or the pause between joins may be over
//              LookAtKeys        from itself: the keys of encrypted networks may be old
// sends        AskTask{assign, hold_back}, AskAggregate{address of a node, of its containers, new keys} to leadership;
//              NoAddress and PlaceNow to the scheduler; NetworksTold and TaskDrained to the node actors
// supervised   by leadership; ends with the term; rebuilt from the seed
// invariants   no address has two holders, nor a new one before all nodes know that the old one is gone (60 s for one
//              that never says so); each node is told changes in the order of the log
#pragma once
#include <chrono>
#include <memory>
#include <string>

#include "actors/base/network_messages.h"

namespace caf {
class local_actor;
}

namespace skein {

// How long nodes have to confirm that a task is not serving, from the round that tells them. Docker always waits 2 s.
inline constexpr std::chrono::seconds kDrainLease{2};

struct NetworksArgs {
  std::shared_ptr<const LeaderSeed> seed;
  WorldPtr world;
  TaskRouter tasks;
  AggregateRouter aggregates;
  std::string node_id;  // this manager's
};

NetworksActor spawn_networks(caf::local_actor& parent, NetworksArgs args);

}  // namespace skein
