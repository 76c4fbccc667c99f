// Balancer: what spreads connections over tasks in this kernel, IPVS or nftables, and what it is to do. Values; ipvs.h
// and nft.h program the kernel.
//
// nftables translates a connection's first packet by rules (maps with a counter), conntrack the rest. IPVS has a table
// of services, each an address and port or a packet mark (all ports of a virtual IP), and schedules round robin.
#pragma once
#include <compare>
#include <cstdint>
#include <map>
#include <vector>

#include "netmesh/plan/memory.h"

namespace skein::mesh {

enum class Balancer : unsigned char { nftables, ipvs };
const char* name_of(Balancer balancer);

struct VirtualService {
  std::uint32_t mark = 0;  // 0: by address and port
  Ipv4 address;
  PortKey port;
  auto operator<=>(const VirtualService&) const = default;
};

// Published port -> where it leads, sorted; nowhere: connections are refused.
using BackendsByPort = std::map<PortKey, std::vector<Backend>>;
// Backend -> weight. 0: it keeps the connections it has and gets no new ones.
using Weights = std::map<Backend, std::uint32_t>;
using VirtualServices = std::map<VirtualService, Weights>;

std::vector<Backend> serving(const Weights& weights);  // those with a weight

}  // namespace skein::mesh
