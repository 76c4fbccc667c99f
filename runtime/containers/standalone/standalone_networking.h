// StandaloneNetworking: connects a container of `docker run` to its network: a sandbox on networks of the node and of
// the swarm, another container's sandbox, or the node's own network.
//
// The engine actor gives out addresses on networks of the node; the leader gives out those on networks of the swarm.
// A container has the former while it has processes, and the latter until it is removed.
// Threads: any at once, for different containers. Calls block. Errors: Docker's texts.
#pragma once
#include <string>

#include "actors/node_actors.h"
#include "runtime/containers/crun_executor.h"
#include "runtime/containers/networks/node_networks.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {

class StandaloneNetworking {
 public:
  StandaloneNetworking(CrunExecutor& executor, NodeActors& actors, NodeNetworks& networks)
      : executor_{executor}, actors_{actors}, networks_{networks} {}

  // Replaces names of the node's networks and of containers with ids. Other names are networks of the swarm.
  Result<void> resolve(StandaloneSpec& spec) const;
  // Joins networks of the swarm only, without creating a sandbox.
  Result<PrepareRequest> join(StandaloneSpec spec);
  // Does everything that the container needs to start: with a sandbox of its own, or another container's.
  Result<PrepareRequest> attach(StandaloneSpec spec, const std::string& container_id);
  // To be called before its processes start. On the default bridge, which has no DNS names, the container gets the
  // names of those that it is linked to. Refused: one of them does not run.
  Result<void> link(PrepareRequest& request) const;
  // Makes the engine's claims those of the record, after it was loaded or a change has ended.
  void claim_recorded(const ContainerRecord& container);
  // Gives the mesh the sandbox of the record again, after a change was refused.
  void attach_recorded(const ContainerRecord& container);
  // Gives up its sandbox, its aliases, and its addresses on networks of the node. Does not block.
  void release(const ContainerRecord& container);
  // Leaves the swarm's networks, and returns when the leader has logged that.
  void leave(const StandaloneSpec& spec);

 private:
  Result<void> join_swarm(StandaloneSpec& spec, const AttachedContainer& wanted);
  Result<void> join_node(StandaloneSpec& spec, const std::string& container_id);
  Result<SandboxSeen> attach_sandbox(StandaloneSpec& spec, const std::string& container_id);
  bool has_bridge(const AssignedTask& task) const;
  Result<PrepareRequest> share(StandaloneSpec spec, const std::string& owner) const;

  CrunExecutor& executor_;
  NodeActors& actors_;
  NodeNetworks& networks_;
};

}  // namespace skein
