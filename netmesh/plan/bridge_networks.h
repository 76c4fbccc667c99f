// The networks that exist on this node only, as configured in its kernel. Pure.
//
// Most are a bridge in the node's own namespace, with the containers as its ports. docker_gwbridge, through which tasks
// reach other machines, is one of them. On a macvlan or ipvlan network, a container has an address on the network of
// one of the node's interfaces. Options are Docker's (com.docker.network.bridge.*, parent, macvlan_mode).
//
// One network of a container is its way to the outside: of those that are not internal, the one with the highest
// priority, and among equals the first by name. Its gateway is the default route. Published ports lead to the
// container's address on the first such bridge.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "actors/ports/network_plane.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/netns.h"

namespace skein::mesh {

struct BridgeNetwork {
  std::string id, name;
  std::string link;  // its bridge, or the interface of the node to which it is attached
  std::string kind = "bridge";
  std::uint32_t mode = 0;  // of a macvlan or ipvlan
  Subnet subnet;
  Ipv4 gateway;
  std::string six = {};      // its IPv6 address with prefix length; empty: none
  std::uint32_t mtu = 1500;  // 0: that of the node's interface
  bool isolated = false;     // its containers reach each other by published ports only
  bool internal = false;     // no packet leaves or enters it
  bool masquerade = true;    // packets that leave it get the node's address
  bool is_bridge() const { return kind == "bridge"; }
};
using BridgeNetworks = std::map<std::string, BridgeNetwork>;  // by id

BridgeNetwork gateway_bridge(const Subnet& subnet);  // docker_gwbridge
// Leaves out a network that is invalid, and describes the problem in `problems`.
BridgeNetworks bridge_networks(const std::vector<Network>& own, std::vector<std::string>& problems);
std::string bridge_link_of(const Network& network);  // the name of its bridge
bool is_bridge(const Network& network);
// The mode of a macvlan or ipvlan network, as the kernel's number. Refused: there is no such mode.
Result<std::uint32_t> mode_of(const Network& network);
std::string parent_of(const Network& network);  // the node's interface; empty: not specified

// The network of this node through which a sandbox reaches other machines; null: none.
const TaskNetwork* way_out(const WantedSandbox& sandbox, const BridgeNetworks& networks);
// The network of this node through which the node's published ports reach it; null: none.
const TaskNetwork* way_in(const WantedSandbox& sandbox, const BridgeNetworks& networks);
// Whether the sandbox has a DNS server: on any network but the default bridge, which does not resolve names.
bool has_names(const WantedSandbox& sandbox);

// Adds the bridge to the node's namespace.
void add_bridge(const BridgeNetwork& network, Netns& node);
// A sandbox's attachment: the names of its interface, in the sandbox and on the node.
struct BridgeLeg {
  const TaskNetwork& attachment;
  std::string inside, outside;
};
void add_bridge_leg(const BridgeNetwork& network, const BridgeLeg& leg, Netns& space, Netns& node);
// The same for a macvlan or ipvlan network, which has no interface on the node.
void add_direct_link(const BridgeNetwork& network, const BridgeLeg& leg, Netns& space);

}  // namespace skein::mesh
