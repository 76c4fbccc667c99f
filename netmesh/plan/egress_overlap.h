// Overlays whose subnet overlaps that of the egress bridge. Pure.
//
// The leader does not know the bridge's subnet. A task works on both as long as its address on the bridge belongs to
// nobody on the overlay, and its routes lead to the overlay's tasks by the overlay.
#pragma once
#include <array>
#include <set>
#include <string>

#include "actors/ports/network_plane.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/network_index.h"

namespace skein::mesh {

// The highest free address of the bridge, outside the sandbox's networks if possible; the leader begins at the lowest.
// None if no network of the sandbox overlaps the bridge, or if the bridge is full.
Ipv4 address_beside_overlays(const WantedSandbox& sandbox, const Subnet& bridge, const std::set<Ipv4>& taken);

// Of two routes with one prefix, the kernel uses that of the link that was made first. An overlay with the subnet of
// the egress bridge gets routes to both halves, because its link may be made later.
std::array<Subnet, 2> halves_of(const Subnet& subnet);

// Why a task with the address `own` on the overlay and `egress` on the bridge cannot work; empty: it can.
std::string overlap_problem(const SwarmNetworks& state, const Overlay& overlay, Ipv4 own, const Subnet& bridge,
                            Ipv4 egress);

}  // namespace skein::mesh
