// Asks the nodes of a swarm what they and their tasks consume. The questions go through the leader, like logs; this
// node is asked in the same way. Nodes that are down or do not answer are named in the answer.
//
// Threads: any but an actor's; blocks until all nodes have answered, or for `wait`.
#pragma once
#include <chrono>
#include <string>

#include "actors/ports/gateway.h"
#include "events/proto/usage.pb.h"

namespace skein {

inline constexpr std::chrono::milliseconds kUsageWait{3000};

// `node_id`: only this node; empty: all, or for a task that the cluster knows, its node.
ClusterUsage read_cluster_usage(Gateway& gateway, const UsageRequest& request, const std::string& node_id = {},
                                std::chrono::milliseconds wait = kUsageWait);

}  // namespace skein
