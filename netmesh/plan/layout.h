// The layout: what each network namespace of this node is to hold, worked out of what is wanted. Pure.
//
//   sandboxes (runners) + network state (leader) + the node's own networks + addresses on docker_gwbridge (memory)
//     -> spaces and legs
// The planner compares it with what is seen. A network that the state does not name yet is left out and named in
// `missing`; the layout is complete once the leader's word has come.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors/ports/network_plane.h"
#include "netmesh/plan/allocate.h"
#include "netmesh/plan/balancer.h"
#include "netmesh/plan/bridge_networks.h"
#include "netmesh/plan/netns.h"
#include "netmesh/plan/network_index.h"
#include "netmesh/plan/overlay_peers.h"
#include "netmesh/plan/seen.h"

namespace skein::mesh {

struct Layout {
  std::map<std::string, Netns> spaces;  // "": the node's own
  std::vector<Leg> legs;
  std::map<std::string, std::vector<std::string>> missing;  // task -> networks it is not on yet
  std::map<TaskId, std::string> refused;                    // why a task cannot be on one, however long it waits
  BackendsByPort relayed;                                   // published ports by IPv6 (relayed_ports.h)
  std::set<PortKey> mesh_ports;  // those that the node passes to the ingress network, or refuses for lack of a task
  std::map<std::string, TasksByVip6> vips6;   // by the overlay's space
  std::map<std::string, OverlayPeers> peers;  // likewise
  std::vector<std::string> problems;
};

// What the kernel is like, as far as the layout depends on it.
struct KernelFacts {
  Subnet subnet;  // of docker_gwbridge
  Balancer balancer = Balancer::nftables;
  bool filters_bridged = false;                     // br_netfilter is there
  bool can_seal = false;                            // ESP is there
  std::map<std::string, std::string> sysctls = {};  // of the node's own namespace, as they are
  std::set<PortKey> taken = {};                     // by programs of the node, before a rule of ours led elsewhere
  BridgeNetworks networks = {};                     // the node's own, beside docker_gwbridge
  Transit transit = Transit::allowed;
  std::map<std::string, Subnet> uplinks = {};  // as in Seen
  bool is_behind_nat = false;                  // likewise
  bool uses_zones = false;                     // of conntrack, in the ingress namespace
};

Layout lay_out(const WantedNetwork& wanted, const NetworkIndex& index, const WantedTasks& tasks, const Memory& memory,
               const KernelFacts& facts);

// The ingress network as the sandbox it is on docker_gwbridge; empty: there is none.
std::vector<WantedSandbox> ingress_sandbox(const WantedNetwork& wanted);

}  // namespace skein::mesh
