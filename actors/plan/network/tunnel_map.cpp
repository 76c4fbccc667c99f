#include "actors/plan/network/tunnel_map.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>

#include "events/base/text.h"
#include "events/domain/tunnel.h"

namespace skein::plan {
namespace {

constexpr std::size_t kTunnelKeyBytes = 32;

using NodesByNumber = std::map<TunnelNumber, const MeshNode*>;

// Of two nodes with one key the older stays, so that no node can take another's packets.
NodesByNumber nodes_in_tunnel(const SwarmNetworks& state) {
  NodesByNumber nodes;
  for (const MeshNode& node : state.nodes())
    if (const auto number = tunnel::number_in(node.tunnel().address());
        number && node.tunnel_key().size() == kTunnelKeyBytes)
      nodes.emplace(*number, &node);
  std::set<std::string_view> keys;
  std::erase_if(nodes, [&keys](const auto& each) { return !keys.insert(each.second->tunnel_key()).second; });
  return nodes;
}

// The choice does not depend on which nodes are up, so a failure removes no way that is in use.
std::map<TunnelWay, TunnelNumber> choose_relays(const NodesByNumber& nodes) {
  std::map<TunnelWay, TunnelNumber> relays;
  for (const MeshNode::Relay rank : {MeshNode::BY_LABEL, MeshNode::AS_MANAGER})
    for (const auto& [number, node] : nodes)
      if (node->relay() == rank && relays.size() < kRelaysMax && nodes.size() > 2)
        relays.emplace(static_cast<TunnelWay>(1 + (number - 1) % (kDirectWay - 1)), number);
  return relays;
}

}  // namespace

TunnelMap tunnel_map(const SwarmNetworks& state, const std::string& node_id) {
  const NodesByNumber nodes = nodes_in_tunnel(state);
  TunnelMap map;
  for (const auto& [number, node] : nodes) {
    if (node->id() == node_id)
      map.own = number;
    else
      map.peers[number] = {node->id(), node->tunnel_key(), node->addr(), node->is_behind_nat()};
  }
  if (map.own == 0) return {};
  const std::uint32_t link_mtu = state.trust().link_mtu();
  map.mtu = (link_mtu == 0 ? tunnel::kDefaultLinkMtu : link_mtu) - tunnel::kOverheadBytes;
  map.relays = choose_relays(nodes);
  return map;
}

std::vector<std::string> addresses_of_machine(const TunnelMap& map, const std::string& host) {
  std::vector<std::string> all{host};
  const auto peer = map.peers.find(tunnel::number_in(host).value_or(0));
  if (peer == map.peers.end()) return all;
  const auto add_way = [&all, number = peer->first](TunnelWay way) {
    const std::uint32_t address = tunnel_address(way, number);
    all.push_back(fmt::format("{}.{}.{}.{}", address >> 24U, way, number >> 8U, number & 255U));
  };
  add_way(kDirectWay);
  for (const auto& [way, relay] : map.relays) add_way(way);
  if (!peer->second.is_behind_nat) all.push_back(peer->second.host);  // else its router would answer
  return all;
}

std::string tunnel_endpoint(const std::string& host, std::uint16_t port) {
  const std::optional<IpPrefix> address = IpPrefix::parse_address(host);
  const auto is_in = [&address](const char* cidr) {
    return IpPrefix::parse(cidr).value_or(IpPrefix{}).contains(*address);
  };
  const auto elsewhere = {"0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3", "::/8", "fe80::/10", "ff00::/8"};
  if (!address || port == 0 || std::ranges::any_of(elsewhere, is_in)) return {};
  const std::string text = address->address_text();
  return fmt::format("{}:{}", address->is_v4() ? text : "[" + text + "]", port);
}

std::string checked_endpoint(const std::string& endpoint) {
  const std::size_t colon = endpoint.rfind(':');
  if (colon == std::string::npos) return {};
  std::string host = endpoint.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return tunnel_endpoint(host, parse_number<std::uint16_t>(std::string_view{endpoint}.substr(colon + 1)).value_or(0));
}

}  // namespace skein::plan
