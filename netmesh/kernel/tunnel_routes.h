// The routes of the tunnel, in two tables of their own, with the rules that lead there before those of any VPN.
//
//   table 2377  for all of 245.0.0.0/8: a route for each peer and each way; the rest is unreachable
//   table 2378  for what arrives on a relay's device: back out by that device
// All have the protocol "kernel", which systemd-networkd does not remove. Bound to the opening thread's namespace.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "events/base/result.h"
#include "netmesh/kernel/netlink.h"
#include "netmesh/plan/ipv4.h"

namespace skein::mesh {

inline constexpr std::uint32_t kTunnelTable = 2377, kRelayTable = 2378;

struct TunnelHop {
  int link = 0;  // its index; 0: unreachable
  Ipv4 source = {};
  std::uint32_t mtu = 0;
  bool operator==(const TunnelHop&) const = default;
};
using TunnelHops = std::map<std::pair<std::uint32_t, Subnet>, TunnelHop>;  // by table and destination

class TunnelRoutes {
 public:
  static Result<TunnelRoutes> open();

  Result<TunnelHops> read();
  // `have` follows each change. Goes on after a failure.
  Result<void> make(const TunnelHops& wanted, TunnelHops& have);
  Result<void> add_rules(const std::string& relay_link);  // empty: this node is no relay
  Result<void> remove_rules();

 private:
  explicit TunnelRoutes(Netlink netlink) : netlink_{std::move(netlink)} {}
  Netlink netlink_;
};

}  // namespace skein::mesh
