// TunnelPaths: by which way this node sends to each other node (docs/dev/design/tunnel.md).
//
// Every way always accepts, and each sender chooses by its own probes, so two nodes never have to agree. A way is left
// only for one that answers: a peer whose daemon is stopped answers nothing, and keeps its route.
// Pure. The caller calls tick() every kTunnelTick_ns with a steady time, and takes the results after each input.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/plan/network/path_mtu.h"
#include "actors/plan/network/tunnel_map.h"
#include "events/proto/tunnel.pb.h"

namespace skein::plan {

inline constexpr std::int64_t kTunnelTick_ns = 250'000'000;
// With more peers, each is probed less often than once a second, and a report lists only so many.
inline constexpr std::size_t kPeersASecond = 100;

class TunnelPaths {
 public:
  void follow(TunnelMap map, std::int64_t now_ns);
  void on_seen(const TunnelSeen& seen);
  void on_datagram(const TunnelDatagram& datagram, std::int64_t now_ns);
  void tick(std::int64_t now_ns);

  bool is_on() const { return map_.own != 0; }
  std::vector<TunnelDatagram> take_datagrams() { return std::exchange(datagrams_, {}); }
  std::shared_ptr<const WantedTunnel> take_wanted();  // null: as before
  std::optional<PathReport> take_report(std::int64_t now_ns);

 private:
  struct Way {
    std::int64_t asked_ns = 0;  // of the oldest probe without an answer; 0: there is none
    std::int64_t answered_ns = 0, round_trip_ns = 0;
    int streak = 0;  // answers since the last loss
    std::int64_t silence_ns(std::int64_t now_ns) const { return asked_ns == 0 ? 0 : now_ns - asked_ns; }
    std::int64_t patience_ns() const;
    bool has_just_answered(std::int64_t now_ns) const;
  };
  // Attempts at a session with a peer on one device.
  struct Handshakes {
    std::uint32_t attempt = 0;
    std::size_t step = 0;
    std::int64_t next_ns = 0;
    bool is_session_dead = false;
  };
  struct Peer {
    std::map<TunnelWay, Way> ways;
    TunnelWay way = 0;  // the chosen one; 0: none has answered yet
    bool has_left_direct = false;
    TunnelPath::State state = TunnelPath::UNTRIED;
    std::int64_t since_ns = 0, due_ns = 0;
    std::vector<std::string> offered;                // endpoints, by the peer itself
    std::string endpoint;                            // of the present handshake
    Handshakes direct_handshakes, relay_handshakes;  // the latter if it is a relay
    PathMtu mtu;
    std::string seen_at;  // of a relay: where it sees this node
  };

  std::int64_t scale() const;
  TunnelWay way_of_relay(TunnelNumber number) const;  // 0: it is none
  std::vector<std::string> own_endpoints() const;
  std::vector<std::string> candidates(TunnelNumber number, const Peer& peer) const;
  void send(TunnelWay way, TunnelNumber number, TunnelProbe probe, std::uint32_t size = 0);
  void send_probe(TunnelWay way, TunnelNumber number, Peer& peer, std::int64_t now_ns);
  void probe(TunnelNumber number, Peer& peer, std::int64_t now_ns);
  bool is_handshake_due(Handshakes& handshakes, const Way& way, TunnelNumber number, std::int64_t now_ns);
  void repeat_handshakes(TunnelNumber number, Peer& peer, std::int64_t now_ns);
  void update_state(Peer& peer, std::int64_t now_ns);
  void on_answer(const TunnelDatagram& datagram, const TunnelProbe& answer, Peer& peer, std::int64_t now_ns);
  struct Limit {
    std::uint32_t inside = 0, link = 0;  // 0: the path carries all
  };
  Limit limit_of(TunnelNumber number, const Peer& peer) const;
  TunnelPath path_to(TunnelNumber number, const Peer& peer) const;

  TunnelMap map_;
  TunnelSeen seen_;
  std::map<TunnelNumber, Peer> peers_;
  std::vector<TunnelDatagram> datagrams_;
  bool wants_change_ = true, has_news_ = false;
  std::int64_t reported_ns_ = 0;
};

}  // namespace skein::plan
