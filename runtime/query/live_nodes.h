// LiveNodes: nodes with what is not in the log, because it is a fact of the moment: which managers are in reach,
// and why one cannot take part (as the node's status message).
//
// Docker shows it as part of a node. Pure but for one look at the gateway; any thread.
#pragma once
#include <vector>

#include "actors/ports/gateway.h"

namespace skein {

// The same nodes; managers of which more or else is known than the log says are copies.
std::vector<NodePtr> with_reachability(std::vector<NodePtr> nodes, const Gateway& gateway);

}  // namespace skein
