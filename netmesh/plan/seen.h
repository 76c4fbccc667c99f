// What the kernel has: the planner's second argument. seen_reader.h fills it; tests write it by hand.
//
// Beside our own spaces stands what our choices depend on: listeners and the ephemeral range when host ports are given.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "netmesh/plan/memory.h"
#include "netmesh/plan/netns.h"
#include "netmesh/plan/reassigned_addresses.h"

namespace skein::mesh {

// What happens to packets from one of the node's other networks to another one (netmesh/kernel/host_firewall.h).
enum class Transit : std::uint8_t { allowed, dropped_by_iptables, dropped_by_own_table };

struct Seen {
  Memory memory;
  std::map<std::string, SeenNetns> spaces;  // "": the node's own
  std::set<PortKey> listening;              // ports this node's own processes hold
  std::set<std::string> absent;             // addresses for published ports that this node does not have
  std::uint16_t first_ephemeral = 32768;
  std::uint16_t last_ephemeral = 60999;
  bool filters_bridged = false;  // br_netfilter is there
  bool can_seal = false;         // ESP is there
  bool has_zones = false;        // of conntrack
  AddressesBySpace reassigned;   // tracked connections may still be meant for their former tasks
  Transit transit = Transit::allowed;
  std::map<std::string, Subnet> uplinks;  // the node's IPv4 addresses on links to other machines -> their subnets
  bool is_behind_nat = false;  // none of its links has the address by which other nodes send overlay packets to it
};

}  // namespace skein::mesh
