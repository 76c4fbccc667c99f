// Which address and which host ports each wanted task has on this node. Pure: same arguments, same answer.
//
// Order of claims, so that a running task never loses to a new one: what is remembered, then what the kernel shows (the
// memory file was lost), then the lowest free one. Addresses of tasks on their way out count as taken until their
// flows are gone. Host ports: those that standalone containers have come first, then ingress ports of services, fixed
// ones, and free ones from the ephemeral range for those published as 0; a port on which a program of the node listens
// stays with it. What cannot be given is refused to that task in Docker's words.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "actors/ports/network_plane.h"
#include "netmesh/plan/memory.h"
#include "netmesh/plan/rules/node_rules.h"
#include "netmesh/plan/seen.h"

namespace skein::mesh {

using WantedTasks = std::map<TaskId, const WantedSandbox*>;

struct Allocated {
  Memory memory;  // of the wanted tasks only
  std::vector<std::string> problems;
  std::map<TaskId, std::string> refused;  // whose host ports are not to be had, and why
};

// `state` may be null.
Allocated allocate(const WantedTasks& wanted, const SwarmNetworks* state, const Subnet& subnet, const Seen& seen);

// A container of `docker run`, not a task of a service.
inline bool is_standalone(const WantedSandbox& sandbox) { return !sandbox.names.empty(); }

// The service that has the port in the routing mesh; null: none.
const MeshService* publisher_of(const SwarmNetworks* state, const PortKey& port);

// Docker's text for a port that could not be published.
std::string publishing_failed(const WantedSandbox& sandbox, const std::string& why);

// The task's host-mode ports as granted, in the order wanted; those not granted are missing.
std::vector<PortConfig> granted_ports(const WantedSandbox& sandbox, const Allocation& allocation);

// Inside name of its leg on docker_gwbridge: behind its overlays' legs.
std::string egress_leg(const WantedSandbox& sandbox);

// The ports that standalone containers have, without the node's address, and the names of these containers.
using ContainersByPort = std::map<PortKey, std::string>;
ContainersByPort standalone_ports(const WantedTasks& wanted, const Memory& memory);

// Every host-mode port of the wanted tasks with its serving backends; with `local_ingress` the other published ports,
// too, over this node's tasks alone. Adds problems about ports nobody can serve.
BackendsByPort port_table(const WantedTasks& wanted, const Memory& memory, bool local_ingress,
                          std::vector<std::string>& problems);

}  // namespace skein::mesh
