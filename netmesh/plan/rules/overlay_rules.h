// The tables `skein` inside tasks' namespaces and inside the namespace of the ingress network. Pure.
//
//   task        127.0.0.11:53 -> the DNS server; virtual IP -> one of the service's tasks; by the ingress network,
//               which all services with published ports share, only those ports are reached; answers go back that way
//   ingress     published port -> one of the service's tasks, on whichever node, with the client's address kept
//
// How the client's address survives: the node a packet came in by sends it on untranslated in its source. The node of
// the task notes that first node in the connection's mark (its address is in its MAC, names.h), and sends the answers
// back to it, where the translation is undone. No address of its own, no rule per node.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "netmesh/plan/balancer.h"
#include "netmesh/plan/rules/node_rules.h"

namespace skein::mesh {

inline constexpr int kProxyTtl = 255;  // of the packets that the proxy of routes sends to tasks

// What a task's table depends on, other than virtual IPs.
struct SandboxLinks {
  std::string ingress_link;                    // empty: it is not on the ingress network
  Ipv4 ingress_address;                        // there
  std::map<PortKey, std::uint16_t> published;  // port -> the task's own one behind it: what is reached by that network
  Ipv4 egress_address;                         // on docker_gwbridge
  Ipv4 outward_address;                        // on the link of its default route
  Subnet entry_nodes;                 // the proxies of routes connect from there; none: its service has no routes
  std::uint16_t route_port_mask = 0;  // with `entry_nodes`; see events/base/route_port.h
  std::set<Subnet> disconnected;      // of networks whose links it lacks; their packets must not take the default route
  std::map<Subnet, Ipv4> overlay_sources;  // its address for destinations in the subnets of its overlays
  bool operator==(const SandboxLinks&) const = default;
};

struct SandboxRules : SandboxLinks {
  std::map<Ipv4, std::vector<Backend>> vips;  // nobody serves: connections are refused
  bool operator==(const SandboxRules&) const = default;
};

RuleSet sandbox_rules(const SandboxRules& wanted, Balancer balancer);
// The edits from the table for `before` to that for `wanted`. Writes no rules for virtual IPs that stay the same.
std::vector<RuleEdit> sandbox_edits(const SandboxRules& wanted, const SandboxRules& before, Balancer balancer);
// Family ip6: virtual IPs only, balanced by nftables always. By IPv6 address; nothing at all if there are none.
RuleSet sandbox_rules6(const std::map<std::string, std::vector<std::string>>& vips);
// `nodes`: the others. With nftables, the caller adds the ports by add_published_ports().
RuleSet ingress_rules(const std::vector<Ipv4>& nodes, Balancer balancer);
// Adds to those rules. Connections that enter at different nodes can have the same addresses and ports when they reach
// the task's node. Each entry node gets a conntrack zone, and the kernel then gives the later connection another port.
void separate_entry_nodes(RuleSet& rules, Balancer balancer);
inline constexpr char kZonesChain[] = "zones";
// Family bridge: answers to the other nodes; nothing of IPv6, by which no port is published.
RuleSet ingress_frame_rules(const std::vector<Ipv4>& nodes);
// Keeps tasks from passing for the proxy of an entry node, whose connections the tasks behind routes accept.
void guard_routes(RuleSet& rules, RuleSet& frame_rules);

}  // namespace skein::mesh
