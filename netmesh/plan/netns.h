// Spaces: what the network namespaces of this node hold, as plain values. Wanted and seen speak the same language.
//
// A space is named by its file under <exec_root>/netns: a task's id, or "net-" and an overlay's id; "" is the node's
// own namespace, in which only what is ours by name counts (names.h). All containers are ordered. No ownership, no
// threads.
#pragma once
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "netmesh/plan/balancer.h"
#include "netmesh/plan/esp_keys.h"
#include "netmesh/plan/ip_table.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/rules/rules.h"

namespace skein::mesh {

// A VXLAN device. It sends from the namespace it was made from, wherever it lives.
struct Vxlan {
  std::uint32_t vni = 0;
  std::uint16_t port = 0;
  Ipv4 local;  // of this node; none: the kernel chooses by the route
  bool operator==(const Vxlan&) const = default;
};

// How a link is a port of a bridge.
struct PortMode {
  bool hairpin = false;  // may get back what it sent
  bool flood = true;     // gets frames for unknown MACs
  bool learning = true;  // its frames teach the bridge
  bool operator==(const PortMode&) const = default;
};

struct Link {
  std::string kind;  // "veth", "bridge", "vxlan", "macvlan", "ipvlan"
  std::string mac;
  std::uint32_t mtu = 1500;         // 0: as the kernel makes it
  std::set<std::string> addresses;  // "172.18.0.1/16"
  std::string master;               // the bridge it is a port of; empty: none
  PortMode port;
  std::optional<Vxlan> vxlan;
  bool up = true;
  std::string parent = {};  // macvlan, ipvlan: the node's interface by which it sends
  std::uint32_t mode = 0;   // of those, as linux/if_link.h numbers them
  bool operator==(const Link&) const = default;
};

struct SeenLink : Link {
  int index = 0;
  int peer_index = 0;  // veth: the other end's index in its own namespace
  int master_index = 0;
  bool forwarding = false;  // as a bridge port: passes packets (follows the carrier a little later)
};

struct Route {
  Subnet destination;  // none: the default route
  Ipv4 gateway;        // none: the destination is on the link itself
  std::string link;
  std::uint32_t table = 254;  // main
  bool onlink = false;        // the gateway is behind the link whatever the addresses say
  bool is_foreign = false;    // a default route that was not added with our protocol number
  auto operator<=>(const Route&) const = default;
};

// Packets with this mark (or, `other`, with any mark but this) are routed by a table of their own.
struct MarkRule {
  std::uint32_t priority = 0;
  std::uint32_t mark = 0;
  bool other = false;
  std::uint32_t table = 0;
  auto operator<=>(const MarkRule&) const = default;
};

// Permanent entries only. A forward to no node is a static entry of the bridge for one of its ports.
struct Neighbours {
  std::map<std::pair<std::string, std::string>, std::string> macs;  // (link, IP address) -> MAC
  std::map<std::pair<std::string, std::string>, Ipv4> forwards;     // (link, MAC) -> node
  bool operator==(const Neighbours&) const = default;
};

// IPv6 virtual IP -> the IPv6 addresses of its tasks, including those that do not serve.
using TasksByVip6 = std::map<std::string, std::set<std::string>>;

// The two ends of a veth pair; `outside` is a port of a bridge.
struct Leg {
  std::string space;
  std::string inside;
  std::string outside_space;
  std::string outside;
};

struct OverlayPeers;

struct Tables : IpTable {
  RuleSet rules6;        // table ip6 skein
  RuleSet bridge_rules;  // table bridge skein
};

template <class LinkType>
struct Contents : Tables {
  std::map<std::string, LinkType> links;
  std::set<Route> routes;
  std::set<MarkRule> mark_rules;
  VirtualServices services;                    // of IPVS
  std::map<std::string, std::string> sysctls;  // key -> value, white space made single
  Sealing sealing;                             // of the node's own namespace
};
using Netns = Contents<Link>;
struct SeenNetns : Contents<SeenLink> {
  Neighbours neighbours;               // of overlays
  bool bound = false;                  // a namespace is mounted on its file; false: a file left over
  std::string read_for;                // the reader's note of what it has looked at
  std::string read_error;              // of a task's namespace, whose contents are then unknown
  bool is_expired = false;             // it is to be read again
  std::uint32_t rules_generation = 0;  // nftables' generation number for the three tables; 0: unknown
  // If set, an overlay's entries are neighbours_of() this, and `neighbours` is empty.
  std::shared_ptr<const OverlayPeers> peers;
};

}  // namespace skein::mesh
