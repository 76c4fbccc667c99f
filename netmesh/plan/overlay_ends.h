// OverlayEnds: where this node sends the VXLAN packets for each other node, in the clear or into the tunnel. Pure.
//
// The mesh knows a node by its *router* address, which the MAC address of its bridges has. That stays the same when the
// node's packets change their way, so no connection ends. A node that has no way to this one is left out.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/plan/network/swarm_networks.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/task_groups.h"

namespace skein::mesh {

using EndsByRouter = std::map<Ipv4, Ipv4>;  // a router address without an entry is the end itself

struct OverlayEnds {
  Ipv4 address;         // this node's, outside the tunnel
  Ipv4 tunnel_address;  // none: it is not in the tunnel
  NodeAddresses routers;
  EndsByRouter plain, encrypted;  // for overlays without and with that option
  bool is_decided = false;        // as in MeshTrust
  bool is_one_lan = true;         // no pair of nodes needs the tunnel for plain overlays
  bool sends_plain_inside = false;
  std::set<Ipv4> trusted;  // other nodes whose packets are accepted in the clear
  std::uint32_t link_mtu = 0;

  bool is_inside(Ipv4 router) const;  // all overlays reach that node by the tunnel
};

OverlayEnds overlay_ends(const SwarmNetworks& state, const std::string& node_id, std::vector<std::string>& problems);

}  // namespace skein::mesh
