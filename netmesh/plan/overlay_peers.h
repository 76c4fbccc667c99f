// All that decides the neighbour and forwarding entries of an overlay's namespace. Pure.
//
// A node has several entries for each task of its networks, and most sweeps change those of one service. Comparing
// two OverlayPeers is much quicker than making and comparing the entries.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/netns.h"
#include "netmesh/plan/network_index.h"

namespace skein::mesh {

// 169.254.0.1, the next hop of answers that go to another node. The frame is addressed by its mark.
inline constexpr Ipv4 kAnyRouter{0xA9FE0001};

struct OverlayPeers {
  bool operator==(const OverlayPeers&) const = default;

  std::vector<std::shared_ptr<const TaskGroup>> groups;  // in the order of these pointers
  bool has_ipv6 = false;                                 // the groups' IPv6 addresses get entries
  std::map<std::string, Ipv4> ports;                     // of the bridge -> the address of the sandbox there
  bool is_ingress = false;
  std::vector<Ipv4> routers;  // of the ingress network: the other nodes; sorted, each once
  EndsByRouter ends = {};
};

OverlayPeers peers_of(const Overlay& overlay, const NetworkIndex& index);  // without ports
Neighbours neighbours_of(const OverlayPeers& peers);

struct NeighbourChange {
  Neighbours fresh;  // new, or with another value
  Neighbours gone;
  std::set<Ipv4> dead;  // addresses of tasks that no frame is forwarded to afterwards
  bool operator==(const NeighbourChange&) const = default;
};
NeighbourChange neighbour_change(const Neighbours& want, const Neighbours& have);
NeighbourChange neighbour_change(const OverlayPeers& want, const OverlayPeers& have);  // makes only those that differ

}  // namespace skein::mesh
