// StandaloneContainers: containers made by `docker run`, which belong to this node alone. The log has none of them,
// except for the addresses of those on networks of the swarm: see
// docs/dev/decisions/0006-standalone-containers-stay-out-of-the-log.md.
//
// Is: create, start (also again, and by its restart policy), remove. Is not: what every running container has
// (live_containers.h, logs, stop). A standalone container is an AssignedTask without a service; its id is only the
// executor's key. One with the desired state TASK_REMOVE is removed when it has ended (--rm), also by the next start of
// the daemon. Threads: any at once; calls block until done, and those for one container run one after the other.
// Errors: Docker's texts.
#pragma once
#include <algorithm>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/containers/container_directory.h"

namespace skein {

inline bool is_standalone(const AssignedTask& task) { return task.service_id().empty(); }
inline bool is_standalone(const ContainerRecord& container) { return container.task && is_standalone(*container.task); }

// What stands in AssignedTask.networks: these words, "container:<id>" for the network of another container, the 64
// digits of a network of the node, or a network of the swarm. A container of an earlier release is on the bridge when
// nothing stands there (is_on_bridge).
inline constexpr std::string_view kBridgeNetwork = "bridge";
inline constexpr std::string_view kHostNetwork = "host";
inline constexpr std::string_view kNoNetwork = "none";
inline constexpr std::string_view kContainerNetwork = "container:";
inline bool is_network_of_node(std::string_view id) { return id == kBridgeNetwork || id.size() == 64; }
inline bool is_network_of_swarm(std::string_view id) {
  return !is_network_of_node(id) && id != kHostNetwork && id != kNoNetwork && !id.starts_with(kContainerNetwork);
}
inline bool is_on(const AssignedTask& task, std::string_view network) {
  return std::any_of(task.networks().begin(), task.networks().end(),
                     [&](const TaskNetwork& each) { return each.network_id() == network; });
}

// `docker run -i`: the end of what the first client types is the end of the process's input. Else who attaches may go
// and come back. Kept among the labels of the service that a standalone container does not have.
inline constexpr std::string_view kStdinOnce = "stdin-once";
inline bool is_stdin_once(const AssignedTask& task) {
  const auto& marks = task.service_labels();
  return is_standalone(task) &&
         std::any_of(marks.begin(), marks.end(), [](const Label& mark) { return mark.key() == kStdinOnce; });
}

// Whose network it has; empty: one of its own, or the node's.
inline std::string network_owner(const AssignedTask& task) {
  for (const TaskNetwork& each : task.networks())
    if (each.network_id().starts_with(kContainerNetwork)) return each.network_id().substr(kContainerNetwork.size());
  return {};
}
bool is_on_bridge(const AssignedTask& task);

// A container as it is after its lock was taken. While `lock` lives, no other thread starts, changes or removes it.
struct LockedContainer : ContainerRecord {
  std::shared_ptr<void> lock;
};

class StandaloneContainers {
 public:
  virtual ~StandaloneContainers() = default;
  // For a caller that derives a change from the record; the calls below take the lock too. not_found: it was removed.
  virtual Result<LockedContainer> lock(const ContainerRecord& container) { return LockedContainer{container, {}}; }
  // The new container's id, 64 digits. Refused: the name is taken, the image is not here.
  virtual Result<std::string> create(AssignedTask wanted) = 0;
  // Gives it its place on the network and processes that wait for start(), with its files as they are: who attaches now
  // misses nothing. Refused: a network is not there, a port is in use.
  virtual Result<void> make_ready(const ContainerRecord& container) = 0;
  // It is made ready first, if it is not. One that runs stays as it is.
  virtual Result<void> start(const ContainerRecord& container) = 0;
  // Somebody is about to stop it: its restart policy does not begin it again. True: it was waiting for that, and has
  // ended already.
  virtual bool stopping(const ContainerRecord&) { return false; }
  // Other resources, or another restart policy (restart_rule.h).
  virtual Result<void> change(const ContainerRecord&, AssignedTask /*task*/) {
    return Refusal{Errc::unimplemented, "updating containers is not supported"};
  }
  // While the result lives, the container's end does not remove it (--rm): for whoever starts it again.
  virtual std::shared_ptr<void> hold(const ContainerRecord&) { return {}; }
  // Puts it on networks of the node and of the swarm, whether it runs or not: all it is on from now on, named by id or
  // name. Refused: a network is not there or not attachable; the container has the node's or another one's network.
  virtual Result<void> set_networks(const ContainerRecord& container, std::vector<TaskNetwork> networks) = 0;
  // For whoever looks for it, on networks of the swarm, too. Refused: another container has the name.
  virtual Result<void> rename(const ContainerRecord&, const std::string& /*name*/) {
    return Refusal{Errc::unimplemented, "containers are not renamed here"};
  }
  // Ends it if need be. Its place on the network is free when this returns; its volumes stay.
  virtual Result<void> remove(const ContainerRecord& container) = 0;
  // Likewise, with the volumes that have no name of their own, unless another container has them.
  virtual Result<void> remove_with_volumes(const ContainerRecord& container) { return remove(container); }
  // The exit code of its next end from now on, of whatever container.
  virtual std::future<int> next_exit(const ContainerRecord& container) = 0;
};

}  // namespace skein
