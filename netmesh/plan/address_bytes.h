// Addresses as bytes in network order, as netlink messages carry them. Pure.
#pragma once
#include <array>
#include <cstdint>
#include <string>

#include "netmesh/plan/ipv4.h"

namespace skein::mesh {

std::string network_order(Ipv4 address);

// For IPv4 and IPv6 addresses. REQUIRES: an address without prefix length.
bool is_v6(const std::string& address);
std::string network_order(const std::string& address);
std::string format_mac(const std::array<std::uint8_t, 6>& octets);  // "02:42:0a:00:01:05"

}  // namespace skein::mesh
