// The tables `skein` of the node's own namespace: published ports, and what passes docker_gwbridge and the bridges of
// the node's own networks.
//
// Base chains look a packet's (protocol, port) up in the map `published` and go to that port's own chain, which
// translates it to the next target; ports without one are in the set `refused` and answered by a reset or ICMP.
// Established flows never come here: conntrack translates them. docs/dev/design/mesh.md draws it. Pure.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "netmesh/plan/balancer.h"
#include "netmesh/plan/bridge_networks.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/memory.h"
#include "netmesh/plan/rules/rules.h"

namespace skein::mesh {

// Family ip: translation and filtering. `data_path`: the UDP ports of overlays, which tasks may not send to.
RuleSet node_rules(const std::vector<BridgeNetwork>& bridges, const BackendsByPort& ports,
                   const std::vector<std::uint16_t>& data_path);

// For a node that is no router. A port that is published on one of the `uplinks` (address -> subnet) is not reached
// from the node's other networks.
void keep_ports_on_their_links(RuleSet& rules, const std::vector<BridgeNetwork>& bridges, const BackendsByPort& ports,
                               const std::map<std::string, Subnet>& uplinks);
// `entry`: the ingress namespace's address on docker_gwbridge. It begins no UDP flow, so such a datagram is an answer
// whose conntrack entry was deleted. Masqueraded, it would lead all further datagrams of its client to that namespace.
void drop_late_answers(RuleSet& rules, Ipv4 entry);
// Drops forwarded packets that neither come from a bridge nor go to one.
void drop_transit(RuleSet& rules, const std::vector<BridgeNetwork>& bridges);

// Family ip6: the same filtering for bridges with IPv6, in case the node forwards it. Empty if there is none.
RuleSet node_rules6(const std::vector<BridgeNetwork>& bridges);

// The name of the chain that translates a published port.
std::string port_chain(const PortKey& port);

// Family bridge: no frame passes from one task's port to another's, whatever its protocol, except flows that a
// published port of this node sent that way. Bridge port isolation would do but for br_netfilter: where that is on (any
// machine that ran Docker) a translated packet between two ports is bridged, not routed, and isolation drops it.
RuleSet isolation_rules();

// The map, the set and a chain for each port, as rooms for published ports have them, too.
void add_published_ports(RuleSet& rules, const BackendsByPort& ports);
bool has_port_number(const RuleSet& rules, const PortKey& port);  // they translate or refuse it, on any address

}  // namespace skein::mesh
