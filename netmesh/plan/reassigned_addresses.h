// Addresses that have passed from one task to another between two network states. The leader does not wait for a node
// that is down before it gives an address again, so such a node never sees the address unused. Pure.
#pragma once
#include <map>
#include <set>
#include <string>

#include "actors/plan/network/mesh_task_table.h"
#include "netmesh/plan/ipv4.h"

namespace skein::mesh {

using AddressesBySpace = std::map<std::string, std::set<Ipv4>>;  // by the overlay's space

void add_reassigned_addresses(const MeshTaskTable& before, const MeshTaskTable& after, AddressesBySpace& found);

}  // namespace skein::mesh
