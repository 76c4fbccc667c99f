// Whether the kernel and libnftables support the rules of separate_entry_nodes(), which need conntrack zones.
#pragma once
#include "netmesh/plan/balancer.h"

namespace skein::mesh {

// Tries them in a new network namespace, and logs a warning if they fail.
bool probe_zones(Balancer balancer);

}  // namespace skein::mesh
