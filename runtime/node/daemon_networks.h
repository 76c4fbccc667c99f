// Opens the kernel's networking and the node's own networks, as the daemon's configuration says.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "netmesh/kernel/kernel_plane.h"
#include "runtime/containers/container_directory.h"
#include "runtime/containers/networks/node_networks.h"
#include "runtime/node/daemon_config.h"

namespace skein {

struct DaemonNetworks {
  std::unique_ptr<KernelPlane> plane;  // outlives `networks`
  std::unique_ptr<NodeNetworks> networks;
};

// `id`: the engine's. REQUIRES recovered containers.
Result<DaemonNetworks> open_daemon_networks(const DaemonConfig& config, const std::string& id,
                                            const ContainerDirectory& containers, const Clock& clock);

// Returns the address that `host-gateway` stands for in a task. Any thread; it may outlive both arguments.
std::function<std::string()> gateway_of_tasks(const DaemonConfig& config, const KernelPlane& plane);

}  // namespace skein
