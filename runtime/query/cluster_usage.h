// What the nodes of a swarm and their tasks consume, and the requests to its routes. Nodes that are down or do not
// answer are named in the answer.
//
// Threads: any but an actor's; blocks until all nodes have answered, or for `wait`.
#pragma once
#include <chrono>
#include <map>
#include <string>

#include "runtime/query/usage_answers.h"

namespace skein {

// `node_id`: only this node; empty: all, or for a task that the cluster knows, its node.
ClusterUsage read_cluster_usage(Gateway& gateway, const UsageRequest& request, const std::string& node_id = {},
                                std::chrono::milliseconds wait = kUsageWait);
// The figures of nodes, tasks and routes, with a series of `seconds`. `service` and `node` as typed; empty: all.
Result<ClusterUsage> read_usage_of(Gateway& gateway, const std::string& service, const std::string& node,
                                   std::uint64_t seconds);

struct ServiceUsage {
  std::string name;
  std::uint64_t tasks = 0;
  UsageFigures figures;  // their sums, without limits and processes
};
std::map<std::string, ServiceUsage> usage_of_services(const ClusterUsage& usage);  // by id

}  // namespace skein
