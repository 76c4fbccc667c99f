// StandaloneHost: the standalone containers of this machine (runtime/containers/standalone_containers.h), with their
// network.
//
// Invariant: a container has a network sandbox from make_ready() until its processes have ended, so a stopped one holds
// no port. Its addresses on networks of the swarm are its own until it is removed. References outlive this; it outlives
// the engine API.
#pragma once
#include <memory>
#include <mutex>

#include "runtime/containers/crun_executor.h"
#include "runtime/containers/standalone/container_locks.h"
#include "runtime/containers/standalone/standalone_health.h"
#include "runtime/containers/standalone/standalone_networking.h"
#include "runtime/containers/standalone/standalone_restarts.h"
#include "runtime/containers/standalone_containers.h"

namespace skein {

class StandaloneExits;
class SwarmNode;

class StandaloneHost final : public StandaloneContainers {
 public:
  // Goes on removing what is to go with its end (--rm), and begins again what its restart policy says, also if the end
  // came while nobody looked.
  StandaloneHost(CrunExecutor& executor, SwarmNode& node, NodeNetworks& networks);
  ~StandaloneHost() override;

  Result<LockedContainer> lock(const ContainerRecord& container) override;
  Result<std::string> create(AssignedTask wanted) override;
  Result<void> make_ready(const ContainerRecord& container) override;
  Result<void> start(const ContainerRecord& container) override;
  bool stopping(const ContainerRecord& container) override;
  Result<void> change(const ContainerRecord& container, AssignedTask task) override;
  std::shared_ptr<void> hold(const ContainerRecord& container) override;
  Result<void> set_networks(const ContainerRecord& container, std::vector<TaskNetwork> networks) override;
  Result<void> rename(const ContainerRecord& container, const std::string& name) override;
  Result<void> remove(const ContainerRecord& container) override;
  Result<void> remove_with_volumes(const ContainerRecord& container) override;
  std::future<int> next_exit(const ContainerRecord& container) override;

 private:
  Result<void> may_have_name(const std::string& name) const;
  std::shared_ptr<void> lock_and_hold(const TaskId& container);
  Result<void> begin(const ContainerRecord& container);  // REQUIRES its lock
  bool stop_restarts(const ContainerRecord& container);  // likewise; returns what stopping() does
  void remove_ended(const ContainerRecord& container);
  // The container as `task` says it, with its networks and name told to the leader. REQUIRES creating_.
  Result<void> rewire(const ContainerRecord& container, AssignedTask task);
  Result<void> give_processes(AssignedTask task, const std::string& container_id);
  Result<void> remove(const ContainerRecord& container, AnonymousVolumes volumes);  // REQUIRES its lock

  CrunExecutor& executor_;
  SwarmNode& node_;
  ContainerLocks locks_;  // taken before creating_
  StandaloneNetworking networking_;
  const std::shared_ptr<StandaloneExits> endings_;
  StandaloneHealth health_;
  std::mutex creating_;          // names and addresses are looked up and taken in one step
  StandaloneRestarts restarts_;  // last: it calls the rest
};

}  // namespace skein
