// TunnelPort: what the tunnel actor needs of this machine: WireGuard devices, routes through them, and datagrams for
// its probes. A port: no CAF here. Calls do not block, and come from one thread at a time.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace skein {

// A node has one device for each way. Ways from 1 to 254 lead through a relay.
using TunnelWay = std::uint8_t;
using TunnelNumber = std::uint16_t;  // of a node (events/domain/tunnel.h)
inline constexpr TunnelWay kDirectWay = 255;
inline constexpr std::uint16_t kDirectPort = 2377, kRelayPort = 2378, kProbePort = 2379;  // UDP

// In host order. Packets for such an address, and their answers, always take that way. Way 0: the chosen one.
constexpr std::uint32_t tunnel_address(TunnelWay way, TunnelNumber number) {
  return 245U << 24U | std::uint32_t{way} << 16U | number;
}

struct WantedPeer {
  std::string key;            // 32 bytes
  std::string endpoint = {};  // address:port; empty: it begins the handshakes
  // A higher number asks for another handshake, if WireGuard has no session or that is dead.
  std::uint32_t attempt = 0;
  bool is_session_dead = false;
  bool operator==(const WantedPeer&) const = default;
};

struct WantedDevice {
  enum class Part : std::uint8_t { direct, relay, client };  // a client's only peer is its relay
  Part part = Part::direct;
  std::map<TunnelNumber, WantedPeer> peers;
  bool operator==(const WantedDevice&) const = default;
};

struct WantedRoute {
  TunnelWay way = kDirectWay;
  std::uint32_t mtu = 0;  // 0: that of the device
  bool is_guess = false;  // a route that exists stays
  bool operator==(const WantedRoute&) const = default;
};

struct WantedTunnel {
  TunnelNumber own = 0;  // 0: there is no tunnel
  std::uint32_t mtu = 0;
  std::map<TunnelWay, WantedDevice> devices;
  std::map<TunnelNumber, WantedRoute> routes;
};

struct TunnelSeen {
  struct Peer {
    std::string endpoint;        // from which its last packet came
    std::uint32_t link_mtu = 0;  // towards there, as far as this kernel knows; 0: unknown
  };
  std::string error;                   // empty: all is as wanted
  std::vector<std::string> endpoints;  // of the direct device, on this machine's own addresses
  std::map<std::pair<TunnelWay, TunnelNumber>, Peer> peers;
};

struct TunnelDatagram {
  TunnelWay way = 0;
  TunnelNumber peer = 0;
  std::string bytes;
};

class TunnelPort {
 public:
  struct Listener {  // called on any thread
    std::function<void(std::vector<TunnelDatagram>)> on_datagrams;
    std::function<void(std::shared_ptr<const TunnelSeen>)> on_seen;
  };
  virtual ~TunnelPort() = default;
  virtual void listen(Listener listener) = 0;                         // once, first
  virtual void want(std::shared_ptr<const WantedTunnel> wanted) = 0;  // made true, and repaired, until the next call
  virtual void send(std::vector<TunnelDatagram> datagrams) = 0;       // they may be lost
};

}  // namespace skein
