// TunnelMap: a node's peers and relays, from what the leader has told it. All nodes choose the same relays. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "actors/plan/network/swarm_networks.h"
#include "actors/ports/tunnel_port.h"

namespace skein::plan {

inline constexpr std::size_t kRelaysMax = 3;

struct TunnelMap {
  struct Peer {
    std::string id, key;
    std::string host;  // its address in the log
    bool is_behind_nat = false;
    bool operator==(const Peer&) const = default;
  };
  TunnelNumber own = 0;   // 0: this node is not in the tunnel
  std::uint32_t mtu = 0;  // inside it
  std::map<TunnelNumber, Peer> peers;
  std::map<TunnelWay, TunnelNumber> relays;  // this node may be one; none if there are only two nodes
  bool operator==(const TunnelMap&) const = default;
};

TunnelMap tunnel_map(const SwarmNetworks& state, const std::string& node_id);

// Every address at which the kernel of a machine may answer: `host`, and if that is a tunnel address, the same by each
// way and the machine's own.
std::vector<std::string> addresses_of_machine(const TunnelMap& map, const std::string& host);

// "192.0.2.1:2377" or "[2001:db8::1]:2377". Empty: `host` is no address at which another machine could be.
std::string tunnel_endpoint(const std::string& host, std::uint16_t port);
std::string checked_endpoint(const std::string& endpoint);  // likewise, of text from another node

}  // namespace skein::plan
