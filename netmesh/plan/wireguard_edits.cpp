#include "netmesh/plan/wireguard_edits.h"

#include <fmt/format.h>

#include <ranges>

#include "events/base/text.h"
#include "events/base/text_encoding.h"
#include "netmesh/plan/ipv4.h"

namespace skein::mesh {
namespace {

constexpr int kKeepalive_s = 25;              // keeps a NAT open while the daemon is stopped
constexpr std::int64_t kSessionLife_s = 180;  // one that works is renewed after 120 s

std::vector<std::string> dump_fields(std::string_view text, char between) {
  return text | std::views::split(between) | std::ranges::to<std::vector<std::string>>();
}

std::set<std::string> allowed_for(const WantedDevice& device, TunnelWay way, TunnelNumber number) {
  const bool is_relay = device.part == WantedDevice::Part::client;
  const auto range = [&](TunnelWay of) {
    return Ipv4{tunnel_address(of, is_relay ? 0 : number)}.text() + (is_relay ? "/16" : "/32");
  };
  return {range(0), range(way)};
}

bool asks_for_call(const WantedPeer& peer, TunnelNumber number, const WantedDevice* before) {
  if (before == nullptr) return false;
  const auto had = before->peers.find(number);
  return had != before->peers.end() && peer.attempt > had->second.attempt;
}

struct PeerEdit {
  bool removes = false, adds = false;
  std::string endpoint = {};
};

// Only a peer that is added anew is called at once.
PeerEdit edit_of_peer(const WantedDevice& device, TunnelNumber number, const SeenWireguard::Peer& seen,
                      const WireguardFacts& facts) {
  const WantedPeer& peer = device.peers.at(number);
  const bool is_relay = device.part == WantedDevice::Part::client;
  const bool calls = asks_for_call(peer, number, facts.before);
  if (calls && (seen.handshake_s == 0 || (is_relay && peer.is_session_dead)))
    return {true, true, seen.has_received && !is_relay ? seen.endpoint : peer.endpoint};
  const bool is_dead = calls && (peer.is_session_dead || facts.now_s - seen.handshake_s > kSessionLife_s);
  if ((is_dead || is_relay || seen.endpoint.empty()) && !peer.endpoint.empty() && seen.endpoint != peer.endpoint)
    return {false, true, peer.endpoint};
  return {false, seen.allowed != allowed_for(device, facts.way, number)};
}

}  // namespace

std::optional<SeenWireguard> parse_wireguard_dump(std::string_view dump) {
  constexpr std::size_t kDeviceFields = 4, kPeerFields = 8;
  std::optional<SeenWireguard> seen;
  for (const std::string& line : dump_fields(dump, '\n')) {
    if (line.empty()) continue;
    const std::vector<std::string> fields = dump_fields(line, '\t');
    if (fields.size() < (seen ? kPeerFields : kDeviceFields)) return std::nullopt;
    if (!seen) {
      seen = {fields[0], leading_number<std::uint16_t>(fields[2]), {}};
      continue;
    }
    seen->peers[fields[0]] = {fields[2] == "(none)" ? "" : fields[2],
                              {std::from_range, dump_fields(fields[3], ',')},
                              leading_number<std::uint32_t>(fields[4]),
                              fields[5] != "0"};
  }
  return seen;
}

WireguardEdits wireguard_edits(const WantedDevice& wanted, const SeenWireguard& seen, const WireguardFacts& facts) {
  WireguardEdits edits;
  const bool is_client = wanted.part == WantedDevice::Part::client;
  const std::uint16_t port = wanted.part == WantedDevice::Part::direct ? kDirectPort : kRelayPort;
  if (seen.private_key != facts.private_key) edits.config += "PrivateKey=" + facts.private_key + "\n";
  if (is_client ? seen.port == kRelayPort : seen.port != port)
    edits.config += fmt::format("ListenPort={}\n", is_client ? 0 : port);
  if (!edits.config.empty()) edits.config.insert(0, "[Interface]\n");
  std::set<std::string> strangers{std::from_range, seen.peers | std::views::keys};
  for (const auto& [number, peer] : wanted.peers) {
    const std::string key = base64(peer.key);
    strangers.erase(key);
    const auto known = seen.peers.find(key);
    const PeerEdit edit = known == seen.peers.end() ? PeerEdit{false, true, peer.endpoint}
                                                    : edit_of_peer(wanted, number, known->second, facts);
    if (edit.removes) edits.removed.push_back(key);
    if (!edit.adds) continue;
    edits.config += fmt::format("[Peer]\nPublicKey={}\nAllowedIPs={}\n", key,
                                fmt::join(allowed_for(wanted, facts.way, number), ","));
    if (!edit.endpoint.empty())
      edits.config += fmt::format("Endpoint={}\nPersistentKeepalive={}\n", edit.endpoint, kKeepalive_s);
  }
  edits.removed.append_range(strangers);
  return edits;
}

}  // namespace skein::mesh
