// Names by which kernel objects are known as ours, and the one place that makes them.
//
//   net-<id>        the namespace of an overlay, beside those of tasks, which have the task's id
//   skgwbridge      the egress bridge; users see it as docker_gwbridge (whose own name is Docker's, and may be in use)
//   skbridge        an overlay's bridge, in its namespace; with skvxlan, its way to the other nodes
//   skt<12 of id>   outside end of a task's veth pair; 12 base36 digits of a random id are 62 bits
//   skn<12 digits>  the same on a bridge network of the node alone, whose own bridge has a name of Docker's: br-<12 of
//                   id>, docker0, or what its user chose. memory.h has the names of those that are ours
//   eth0, eth1...   the inside ends, in the task's namespace: overlays first, docker_gwbridge last
//   table skein     every nftables rule: families ip and ip6, and bridge for what passes between ports of the bridge
// Linux allows 15 bytes for an interface name.
#pragma once
#include <string>
#include <string_view>

#include "events/base/ids.h"
#include "netmesh/plan/ipv4.h"

namespace skein::mesh {

inline constexpr char kBridgeLink[] = "skgwbridge";
inline constexpr char kBridgeNetworkName[] = "docker_gwbridge";
inline constexpr char kOverlayBridge[] = "skbridge";
inline constexpr char kOverlayVxlan[] = "skvxlan";
inline constexpr char kIngressLink[] = "eth0";  // the ingress network's leg on docker_gwbridge
inline constexpr char kTaskLinkPrefix[] = "skt";
inline constexpr char kNodeLegPrefix[] = "skn";
inline constexpr char kTunnelLinkPrefix[] = "skw";  // not the planner's (netmesh/kernel/tunnel_devices.h)
// Of the bridges behind which the nodes of the demo and local machines run. Their scripts own them.
inline constexpr char kDemoLinkPrefix[] = "skein-";
inline constexpr char kDefaultBridge[] = "bridge";  // the id of the network that containers are on unless they say so
inline constexpr char kTable[] = "skein";
inline constexpr char kIpFamily[] = "ip";
inline constexpr char kIp6Family[] = "ip6";
inline constexpr char kBridgeFamily[] = "bridge";

// Link group in which links wait to be removed together.
inline constexpr unsigned kDoomedGroup = 0x736b6e;

// Marks from 0x100 are ours. This one: between two tasks of the bridge, by way of a published port.
inline constexpr unsigned kHairpinMark = 0x100;

// Marks of connections, in namespaces where no others are: by which way the answers go (overlay_rules.h).
inline constexpr unsigned kByIngressMark = 1;
inline constexpr unsigned kByThisNodeMark = 1;

// Where a task asks for names, and the port behind it: tasks may have servers on port 53 themselves.
inline constexpr char kDnsAddress[] = "127.0.0.11";
inline constexpr unsigned short kDnsPort = 61053;

// The node's own namespace has no name among ours.
inline constexpr char kNodeSpace[] = "";
std::string overlay_space(const std::string& network_id);
bool is_overlay_space(std::string_view space);

std::string leg_name(std::size_t number);              // "eth1"
std::string task_link_name(const std::string& space);  // outside end of its legs, one on each bridge
// Outside end of a leg on a network of the node alone. `isolated`: frames from it pass as from a task's (node_rules.h).
std::string node_leg_name(const std::string& space, const std::string& network_id, bool isolated);
bool is_our_link_name(std::string_view link);

// Task ids become file and interface names: letters, digits, '-' and '_' only, at most 64.
bool is_usable_task_id(const TaskId& task);

// 02:42 and the four octets, as Docker: a reused address never meets a stale neighbour entry.
std::string mac_of(Ipv4 address);
Ipv4 address_of(const std::string& mac);  // none: not the MAC of a task

// 02:43 and the octets of a node's address: the overlay bridge of that node. {}: whichever node the mark names.
std::string router_mac(Ipv4 node);
inline constexpr unsigned kRouterMacStart = 0x0243;

}  // namespace skein::mesh
