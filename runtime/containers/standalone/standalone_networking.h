// StandaloneNetworking: connects a container of `docker run` to its network: a sandbox on networks of the node and of
// the swarm, another container's sandbox, or the node's own network.
//
// Addresses on networks of the node are chosen here, from those that no running container has; the leader chooses those
// on networks of the swarm. Threads: one call at a time. Errors: Docker's texts.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "runtime/containers/crun_executor.h"
#include "runtime/containers/networks/node_networks.h"

namespace skein {

class SwarmNode;

class StandaloneNetworking {
 public:
  StandaloneNetworking(CrunExecutor& executor, SwarmNode& node, NodeNetworks& networks)
      : executor_{executor}, node_{node}, networks_{networks} {}

  // Replaces names of the node's networks and of containers with ids. Other names are networks of the swarm.
  Result<void> resolve(AssignedTask& task) const;
  // Joins networks of the swarm only, without creating a sandbox.
  Result<PrepareRequest> join(AssignedTask task);
  // Does everything that the container needs to start: with a sandbox of its own, or another container's.
  Result<PrepareRequest> attach(AssignedTask task);
  // To be called before its processes start. On the default bridge, which has no DNS names, the container gets the
  // names of those that it is linked to. Refused: one of them does not run.
  Result<void> link(PrepareRequest& request) const;
  void leave(const AssignedTask& task);  // leaves the swarm's networks, once the leader has logged it

 private:
  Result<void> join_swarm(AssignedTask& task);
  Result<void> join_node(AssignedTask& task);
  std::set<std::string> taken_on(const std::string& network_id, const std::string& but_by) const;
  bool has_bridge(const AssignedTask& task) const;
  Result<PrepareRequest> share(AssignedTask task, const std::string& owner) const;

  CrunExecutor& executor_;
  SwarmNode& node_;
  NodeNetworks& networks_;
};

}  // namespace skein
