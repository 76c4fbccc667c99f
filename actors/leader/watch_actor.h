// The watch actor: has each machine watched by a few nodes, and reports machines that do not answer.
//
// stands for   plan::LivenessWatch, on the leader, for one term
// receives     NodeStands   from a node's actor: its address, state and session
//              NodesFound   from a node's actor: which of the machines that its agent watches answer
//              WatchTick    from itself: orders are to be sent, or a suspect is to be checked
// sends        WatchOrder, MachineVerdict, OthersArrive to the actors of nodes
// supervised   by leadership; ends with the term
// restarts as  empty: the actors of nodes send their state, and agents report silent machines in each new session
// invariants   while all machines answer, it does no work
#pragma once
#include <string>
#include <vector>

#include "actors/base/watch_messages.h"
#include "events/views/view.h"

namespace caf {
class local_actor;
}

namespace skein {

// `node_id`: this manager's. `nodes`: those with which the term begins.
WatchActor spawn_watch(caf::local_actor& parent, const std::string& node_id, const std::vector<NodePtr>& nodes);

}  // namespace skein
