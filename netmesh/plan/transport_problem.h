// Why the packets of an overlay cannot travel as its options ask. Pure.
#pragma once
#include <cstdint>
#include <string>

#include "netmesh/plan/network_index.h"

namespace skein::mesh {

inline constexpr std::uint32_t kLeastIpv6Mtu = 1280;  // the kernel turns IPv6 off on a link with less

// Empty: they can. `translated`: the node's address in the cluster if NAT lies between it and others; or none.
std::string transport_problem(const Overlay& overlay, bool with_ipv6, Ipv4 translated);

}  // namespace skein::mesh
