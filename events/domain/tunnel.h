// The rules of the tunnel between nodes: when a cluster needs it, which nodes can have it, and its addresses.
//
//   (assign)  NodeTunnelSet   the leader gives a node its tunnel address, or takes it back
//
// The setting network.trusted-lan decides which pairs of nodes skip the tunnel. A cluster of an earlier release has no
// entry for it, and trusts all addresses until the leader logs one. Pure; any thread.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "events/domain/decision.h"
#include "events/domain/ip_prefix.h"
#include "events/proto/state.pb.h"

namespace skein::tunnel {

inline constexpr std::uint32_t kLevel = 3;  // of the log
inline constexpr const char* kRelayLabel = "skein.relay";
inline constexpr std::uint32_t kDefaultLinkMtu = 1500;
inline constexpr std::uint32_t kOverheadBytes = 80;  // of WireGuard over IPv6; 60 over IPv4

// A node's number is from 1 to 65,534.
using Number = std::uint16_t;
std::string address_of(Number number);                      // "245.0.0.7"
std::optional<Number> number_in(std::string_view address);  // nullopt: no tunnel address

std::vector<std::string> trusted_lans(const ClusterSpec& spec);  // CIDRs
bool is_decided(const ClusterSpec& spec);                        // network.trusted-lan has an entry
std::uint32_t link_mtu(const ClusterSpec& spec);

// Which of at most 128 networks have an address. Two nodes that share a bit may talk in the clear.
class Lans {
 public:
  using Bits = unsigned __int128;
  explicit Lans(const std::vector<std::string>& cidrs);
  Bits around(const std::string& address, bool is_behind_nat) const;
  Bits around(const Node& node) const { return around(node.status().addr(), node.description().is_behind_nat()); }

 private:
  std::vector<IpPrefix> prefixes_;
};

using Nodes = std::span<const std::shared_ptr<const Node>>;
bool is_needed(const ClusterSpec& spec, Nodes nodes, bool has_encrypted_network);
std::string why_unable(const Node& node);  // what to do about it, for people; empty: it can have the tunnel
// Refused: these nodes would need the tunnel, and one cannot have it.
Result<void> check_able(const ClusterSpec& spec, Nodes nodes, bool has_encrypted_network);

// Where other nodes reach its servers of volumes and images.
const std::string& host_of(const ClusterSpec& spec, const Node& node);

// `tunnel` without an address takes it back. Nothing if the node has it already, or does not exist.
Decision assign(const Node& state, const NodeTunnel& tunnel);

}  // namespace skein::tunnel
