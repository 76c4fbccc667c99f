// What a new network is given: subnets and gateways, and its VXLAN id. Part of the network aggregate's decide.
//
// Given subnets are checked and kept; missing ones are cut from the pool, lowest free first, and get their first
// address as gateway. Source: libnetwork ipam and overlay (vxlanid_list); swarm-features section 17. Pure: any thread.
#pragma once
#include <cstdint>
#include <vector>

#include "events/base/result.h"
#include "events/domain/ip_prefix.h"
#include "events/domain/network.h"
#include "events/proto/types.pb.h"

namespace skein::network {

// Refused: `subnet` has loopback, multicast or unspecified addresses. `config` gives its text for the message.
Result<void> check_usable_by_hosts(const IpPrefix& subnet, const IpamConfig& config);
// Refused: malformed, overlapping, or no subnet left in the pool (Errc::exhausted).
Result<std::vector<IpamConfig>> plan_subnets(const NetworkSpec& spec, const NetworkFacts& facts);
// The IPv6 subnet of an overlay that wants IPv6 and names none: a /64 of its own, told apart by the VXLAN id.
IpamConfig own_v6_subnet(std::uint32_t vni);
// Without a wish, the first free id from `from` on. Refused: the wished id is taken or out of range, or none is left.
Result<std::uint32_t> plan_vni(const NetworkSpec& spec, const NetworkFacts& facts, std::uint32_t from = kVniMin);

}  // namespace skein::network
