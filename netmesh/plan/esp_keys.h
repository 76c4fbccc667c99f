// ESP keys: how packets of encrypted overlays travel between nodes, by IPsec ESP. Values; ipsec.h programs them.
//
// VXLAN devices of encrypted overlays have a port of their own. Two policies hold for it, whoever the other node is:
// what goes there is sealed, and what comes there unsealed is dropped. So nothing of such a network travels in the
// clear, not even while no key is known. Nodes seal with the second newest network key and open with all.
// Each pair of nodes has a key for each direction, derived from the network key: no two senders ever share a counter.
// Keys are secrets: no text made here shows them.
#pragma once
#include <compare>
#include <cstdint>
#include <set>
#include <string>

#include "actors/plan/network/swarm_networks.h"
#include "netmesh/plan/ipv4.h"

namespace skein::mesh {

// One direction between two nodes, under one network key (ESP calls it a security association).
struct EspKey {
  Ipv4 from;
  Ipv4 to;
  std::uint32_t spi = 0;
  std::string key;  // 16 bytes for AES-128-GCM, 4 of salt
  auto operator<=>(const EspKey&) const = default;
};

struct Sealing {
  std::uint16_t port = 0;  // of VXLAN, what is sealed; 0: there are no encrypted overlays here
  std::uint32_t spi = 0;   // by which this node seals; 0: no key is known yet
  std::set<EspKey> seals;
  bool operator==(const Sealing&) const = default;
};

// With the cluster's VXLAN port (its neighbour is the sealed one) and the nodes there is an encrypted overlay with.
std::uint16_t sealed_port(std::uint16_t plain_port);
Sealing sealing_with(const std::set<Ipv4>& others, Ipv4 node, const SwarmNetworks& state, std::uint16_t port);

// Of the frames inside: ESP adds 8 + 8 + 16 bytes, and fills up to four.
inline constexpr std::uint32_t kSealBytes = 34;

}  // namespace skein::mesh
