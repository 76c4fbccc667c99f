// What `wg show DEVICE dump` prints, and the edits from that to a wanted device. Source: wg(8). Pure.
//
// WireGuard itself follows a peer whose address changes, so an endpoint that it has learned is not corrected.
// `config` has the private key: it must reach no log and no error.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/ports/tunnel_port.h"

namespace skein::mesh {

struct SeenWireguard {
  struct Peer {
    std::string endpoint;  // empty: none
    std::set<std::string> allowed;
    std::int64_t handshake_s = 0;  // since 1970; 0: none yet
    bool has_received = false;
  };
  std::string private_key;  // base64, as the keys below
  std::uint16_t port = 0;
  std::map<std::string, Peer> peers;
};
std::optional<SeenWireguard> parse_wireguard_dump(std::string_view dump);

struct WireguardEdits {
  std::vector<std::string> removed;  // keys; first
  std::string config;                // for `wg addconf`; empty: nothing to add
};
struct WireguardFacts {
  TunnelWay way = 0;
  std::string private_key;
  const WantedDevice* before = nullptr;  // of the last edits; null: this daemon has made none
  std::int64_t now_s = 0;
};
WireguardEdits wireguard_edits(const WantedDevice& wanted, const SeenWireguard& seen, const WireguardFacts& facts);

}  // namespace skein::mesh
