// Which sandboxes get a leg on docker_gwbridge. Pure.
#pragma once
#include "actors/ports/network_plane.h"
#include "netmesh/plan/memory.h"

namespace skein::mesh {

// No leg for a task that reaches the outside by a network of the node's own, or whose networks are all internal. A
// network that the node does not know may be an internal one that was removed, so it gives no leg to a sandbox that had
// none. A standalone container with published ports gets one: it may just have been connected to that network, and one
// that has only internal networks has no such ports.
WantedNetwork without_needless_egress(WantedNetwork wanted, const Memory& memory);

}  // namespace skein::mesh
