#include "actors/plan/network/tunnel_paths.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <tuple>

#include "events/base/clock.h"
#include "events/domain/tunnel.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kProbeLate_ns = 200'000'000;      // all ways are then probed, at each tick
constexpr std::int64_t kPathPatience_ns = 700'000'000;   // another way that answers is then taken
constexpr std::int64_t kSessionDead_ns = 2 * kSecondNs;  // the handshake is then repeated
constexpr std::int64_t kPathDead_ns = 3 * kSecondNs;
constexpr std::int64_t kPathRefresh_ns = 30 * kSecondNs;  // of its MTU, and of the report
constexpr int kAnswersToReturn = 3;                       // to a direct way that has failed
// Between two attempts. WireGuard itself repeats a handshake only after 5 s.
constexpr std::array<std::int64_t, 13> kHandshakePauses_ms{500,  500,  500,  1000, 1000, 2000,   2000,
                                                           2000, 5000, 5000, 5000, 5000, 300'000};
constexpr std::size_t kOfferedMax = 4;
constexpr std::uint32_t kIpAndUdpBytes = 28, kOverIpv4Bytes = 60;

}  // namespace

std::int64_t TunnelPaths::Way::patience_ns() const { return std::max(kPathPatience_ns, 3 * round_trip_ns); }

bool TunnelPaths::Way::has_just_answered(std::int64_t now_ns) const {
  return answered_ns != 0 && now_ns - answered_ns < kSessionDead_ns;
}

std::int64_t TunnelPaths::scale() const {
  return static_cast<std::int64_t>((std::max<std::size_t>(map_.peers.size(), 1) - 1) / kPeersASecond) + 1;
}

TunnelWay TunnelPaths::way_of_relay(TunnelNumber number) const {
  for (const auto& [way, relay] : map_.relays)
    if (relay == number) return way;
  return 0;
}

// ---- what the leader and the kernel say ----------------------------------------------------------------------------

void TunnelPaths::follow(TunnelMap map, std::int64_t now_ns) {
  if (map == map_) return;
  const TunnelMap before = std::exchange(map_, std::move(map));
  wants_change_ = has_news_ = true;
  std::erase_if(peers_, [&](const auto& each) {
    const auto now = map_.peers.find(each.first);
    return map_.own != before.own || now == map_.peers.end() || now->second.key != before.peers.at(each.first).key;
  });
  std::size_t added = 0;
  for (const auto& [number, known] : map_.peers) {
    const auto [at, is_new] = peers_.try_emplace(number);
    Peer& peer = at->second;
    std::erase_if(peer.ways,
                  [&](const auto& way) { return way.first != kDirectWay && !map_.relays.contains(way.first); });
    if (is_new || known.host != before.peers.at(number).host) {
      peer.endpoint = tunnel_endpoint(known.host, kDirectPort);
      peer.offered.clear();
      if (!is_new) peer.direct_handshakes = {.attempt = peer.direct_handshakes.attempt + 1, .is_session_dead = true};
    }
    if (map_.mtu != before.mtu) peer.mtu = {};
    if (map_.relays != before.relays) peer.relay_handshakes = {peer.relay_handshakes.attempt};
    if (!is_new && (peer.way == 0 || peer.ways.contains(peer.way))) continue;
    peer.way = 0;
    peer.state = TunnelPath::UNTRIED;
    peer.since_ns = peer.due_ns = now_ns + static_cast<std::int64_t>(added++ / kPeersASecond) * kSecondNs;
  }
}

void TunnelPaths::on_seen(const TunnelSeen& seen) {
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.endpoint == b.second.endpoint && a.second.link_mtu == b.second.link_mtu;
  };
  if (seen.error != seen_.error || !std::ranges::equal(seen.peers, seen_.peers, is_same))
    wants_change_ = has_news_ = true;
  seen_ = seen;
}

// ---- probes --------------------------------------------------------------------------------------------------------

std::vector<std::string> TunnelPaths::own_endpoints() const {
  std::vector<std::string> own;
  for (const auto& [way, relay] : map_.relays)
    if (const auto peer = peers_.find(relay); own.empty() && peer != peers_.end() && peer->second.way == kDirectWay &&
                                              peer->second.state == TunnelPath::DIRECT && !peer->second.seen_at.empty())
      own.push_back(peer->second.seen_at);
  for (const std::string& endpoint : seen_.endpoints)
    if (own.size() < kOfferedMax && !std::ranges::contains(own, endpoint)) own.push_back(endpoint);
  return own;
}

void TunnelPaths::send(TunnelWay way, TunnelNumber number, TunnelProbe probe, std::uint32_t size) {
  constexpr std::size_t kPaddingHeadBytes = 3;  // its tag and length
  if (size != 0)
    probe.mutable_padding()->resize(size - kIpAndUdpBytes - kPaddingHeadBytes - probe.ByteSizeLong());
  else if (way != kDirectWay)
    for (std::string& endpoint : own_endpoints()) probe.add_endpoints(std::move(endpoint));
  datagrams_.push_back({way, number, probe.SerializeAsString()});
}

void TunnelPaths::send_probe(TunnelWay way, TunnelNumber number, Peer& peer, std::int64_t now_ns) {
  Way& asked = peer.ways[way];
  if (asked.silence_ns(now_ns) >= asked.patience_ns()) asked.streak = 0;
  if (asked.asked_ns == 0) asked.asked_ns = now_ns;
  TunnelProbe probe;
  probe.set_sent_ns(now_ns);
  send(way, number, std::move(probe));
}

void TunnelPaths::probe(TunnelNumber number, Peer& peer, std::int64_t now_ns) {
  if (now_ns < peer.since_ns) return;
  const Way chosen = peer.way == 0 ? Way{peer.since_ns} : peer.ways[peer.way];
  const std::int64_t silence_ns = chosen.silence_ns(now_ns);
  const bool is_late = peer.way == 0 || silence_ns >= std::max(kProbeLate_ns, 2 * chosen.round_trip_ns);
  const TunnelWay own_way = way_of_relay(number);
  const bool searches = is_late && silence_ns < kPathDead_ns && (peer.way != 0 || scale() == 1);
  if (searches || now_ns + kTunnelTick_ns / 2 >= peer.due_ns) {
    send_probe(kDirectWay, number, peer, now_ns);
    for (const auto& [way, relay] : map_.relays)
      if (is_late || way == peer.way || way == own_way) send_probe(way, number, peer, now_ns);
    const bool matters = own_way != 0 || (!is_late && peer.way != kDirectWay);
    peer.due_ns = now_ns + (matters ? 1 : scale()) * kSecondNs;
  }
  if (is_late) return peer.mtu.interrupt();
  const std::uint32_t limit = peer.mtu.limit();
  TunnelProbe large;
  large.set_sent_ns(now_ns);
  for (const std::uint32_t size : peer.mtu.tick(map_.mtu, chosen.patience_ns(), scale() * kPathRefresh_ns, now_ns))
    send(peer.way, number, large, size);
  if (limit != peer.mtu.limit()) wants_change_ = has_news_ = true;
}

void TunnelPaths::on_datagram(const TunnelDatagram& datagram, std::int64_t now_ns) {
  const auto known = peers_.find(datagram.peer);
  TunnelProbe probe;
  if (known == peers_.end() || (datagram.way != kDirectWay && !map_.relays.contains(datagram.way)) ||
      !probe.ParseFromString(datagram.bytes))
    return;
  Peer& peer = known->second;
  std::vector<std::string> offered;
  for (const std::string& text : probe.endpoints() | std::views::take(kOfferedMax))
    if (std::string endpoint = checked_endpoint(text); !endpoint.empty()) offered.push_back(std::move(endpoint));
  if (!offered.empty() && std::exchange(peer.offered, offered) != offered)
    peer.direct_handshakes = {peer.direct_handshakes.attempt};
  if (probe.is_answer()) return on_answer(datagram, probe, peer, now_ns);
  TunnelProbe answer;
  answer.set_is_answer(true);
  answer.set_sent_ns(probe.sent_ns());
  answer.set_size(static_cast<std::uint32_t>(datagram.bytes.size()) + kIpAndUdpBytes);
  if (const auto seen = seen_.peers.find({datagram.way, datagram.peer});
      datagram.way == kDirectWay && way_of_relay(map_.own) != 0 && seen != seen_.peers.end())
    answer.set_seen_at(seen->second.endpoint);
  send(datagram.way, datagram.peer, std::move(answer));
}

void TunnelPaths::on_answer(const TunnelDatagram& datagram, const TunnelProbe& answer, Peer& peer,
                            std::int64_t now_ns) {
  if (answer.sent_ns() <= 0 || answer.sent_ns() > now_ns) return;
  if (answer.size() >= PathMtu::kSmallest) return datagram.way == peer.way ? peer.mtu.arrived(answer.size()) : void();
  Way& way = peer.ways[datagram.way];
  // A probe that has waited for a handshake is slow, and must not make this node patient.
  const std::int64_t took_ns = std::min(now_ns - answer.sent_ns(), kSecondNs);
  way.round_trip_ns = way.round_trip_ns == 0 ? took_ns : std::min(took_ns, (7 * way.round_trip_ns + took_ns) / 8);
  way.asked_ns = 0;
  way.answered_ns = now_ns;
  way.streak = std::min(way.streak + 1, kAnswersToReturn);
  if (!answer.seen_at().empty()) peer.seen_at = checked_endpoint(answer.seen_at());
  const Way chosen = peer.way == 0 ? Way{} : peer.ways[peer.way];
  const bool is_better = datagram.way == kDirectWay && (!peer.has_left_direct || way.streak == kAnswersToReturn);
  if (datagram.way != peer.way && (peer.way == 0 || is_better || chosen.silence_ns(now_ns) >= chosen.patience_ns())) {
    if (peer.way == kDirectWay) {
      peer.has_left_direct = true;
      peer.ways[kDirectWay].streak = 0;
    }
    peer.way = datagram.way;
    peer.mtu = {};
    wants_change_ = has_news_ = true;
  }
  update_state(peer, now_ns);
}

// ---- sessions ------------------------------------------------------------------------------------------------------

std::vector<std::string> TunnelPaths::candidates(TunnelNumber number, const Peer& peer) const {
  std::vector<std::string> all = peer.offered;
  std::string logged = tunnel_endpoint(map_.peers.at(number).host, kDirectPort);
  if (!std::ranges::contains(all, logged) && (all.empty() || !logged.empty())) all.push_back(std::move(logged));
  return all;
}

// The lower number begins, because two handshakes that cross each other both fail.
bool TunnelPaths::is_handshake_due(Handshakes& handshakes, const Way& way, TunnelNumber number, std::int64_t now_ns) {
  if (way.asked_ns == 0 || (way.answered_ns != 0 && way.silence_ns(now_ns) < kSessionDead_ns)) {
    handshakes.step = 0;
    handshakes.next_ns = 0;
    return false;
  }
  const bool is_first = handshakes.next_ns == 0;
  if (now_ns < handshakes.next_ns) return false;
  if (!is_first) handshakes.step = (handshakes.step + 1) % kHandshakePauses_ms.size();
  const std::int64_t turn_ns = is_first && number < map_.own ? kTunnelTick_ns : 0;
  handshakes.next_ns =
      now_ns + turn_ns + kHandshakePauses_ms.at(handshakes.step) * 1'000'000 * scale() - kTunnelTick_ns / 2;
  if (is_first) return false;
  ++handshakes.attempt;
  return wants_change_ = true;
}

// The last handshake of a series goes to the first candidate, where WireGuard then repeats it.
void TunnelPaths::repeat_handshakes(TunnelNumber number, Peer& peer, std::int64_t now_ns) {
  if (is_handshake_due(peer.direct_handshakes, peer.ways[kDirectWay], number, now_ns)) {
    const std::vector<std::string> all = candidates(number, peer);
    const std::size_t step = peer.direct_handshakes.step;
    peer.endpoint = all[step == 0 || step + 1 == kHandshakePauses_ms.size() ? 0 : (step - 1) % all.size()];
    peer.direct_handshakes.is_session_dead =
        peer.way != 0 && peer.way != kDirectWay && peer.state == TunnelPath::RELAYED;
  }
  if (const TunnelWay way = way_of_relay(number);
      way != 0 && is_handshake_due(peer.relay_handshakes, peer.ways[way], 0, now_ns))
    peer.relay_handshakes.is_session_dead =
        peer.ways[way].silence_ns(now_ns) >= kSessionDead_ns &&
        std::ranges::any_of(peer.ways | std::views::values,
                            [now_ns](const Way& other) { return other.has_just_answered(now_ns); });
}

void TunnelPaths::update_state(Peer& peer, std::int64_t now_ns) {
  TunnelPath::State state = peer.way == kDirectWay ? TunnelPath::DIRECT : TunnelPath::RELAYED;
  if (peer.way == 0)
    state = now_ns - peer.since_ns < 2 * kPathDead_ns * scale() ? TunnelPath::UNTRIED : TunnelPath::DEAD;
  else if (peer.ways[peer.way].silence_ns(now_ns) >= kPathDead_ns)
    state = TunnelPath::DEAD;
  if (std::exchange(peer.state, state) != state) has_news_ = true;
}

void TunnelPaths::tick(std::int64_t now_ns) {
  for (auto& [number, peer] : peers_) {
    probe(number, peer, now_ns);
    update_state(peer, now_ns);
    repeat_handshakes(number, peer, now_ns);
  }
}

// ---- results -------------------------------------------------------------------------------------------------------

// Fragments of WireGuard's packets often pass, so probes do not show a small MTU that this kernel knows of.
TunnelPaths::Limit TunnelPaths::limit_of(TunnelNumber number, const Peer& peer) const {
  Limit limit{peer.mtu.limit(), peer.mtu.limit() == 0 ? 0 : peer.mtu.limit() + kOverIpv4Bytes};
  const auto relay = map_.relays.find(peer.way);
  const bool is_relayed = relay != map_.relays.end() && relay->second != map_.own;
  const auto seen = seen_.peers.find({peer.way, is_relayed ? relay->second : number});
  if (seen == seen_.peers.end() || seen->second.link_mtu < PathMtu::kSmallest + tunnel::kOverheadBytes) return limit;
  const auto& [endpoint, link_mtu] = seen->second;
  const std::uint32_t inside = link_mtu - (endpoint.starts_with('[') ? tunnel::kOverheadBytes : kOverIpv4Bytes);
  if (inside < map_.mtu && (limit.inside == 0 || inside / 16 * 16 <= limit.inside)) return {inside / 16 * 16, link_mtu};
  return limit;
}

std::shared_ptr<const WantedTunnel> TunnelPaths::take_wanted() {
  if (!std::exchange(wants_change_, false)) return nullptr;
  const auto wanted = std::make_shared<WantedTunnel>(WantedTunnel{map_.own, map_.mtu, {}, {}});
  const TunnelWay own_way = way_of_relay(map_.own);
  if (own_way != 0) wanted->devices[own_way].part = WantedDevice::Part::relay;
  for (const auto& [number, peer] : peers_) {
    const TunnelMap::Peer& known = map_.peers.at(number);
    const auto peer_at = [&known](std::string endpoint, const Handshakes& handshakes) {
      return WantedPeer{known.key, std::move(endpoint), handshakes.attempt, handshakes.is_session_dead};
    };
    wanted->devices[kDirectWay].peers[number] = peer_at(peer.endpoint, peer.direct_handshakes);
    if (own_way != 0) wanted->devices[own_way].peers[number] = {known.key};
    const TunnelWay its_way = way_of_relay(number);
    if (its_way != 0)
      wanted->devices[its_way] = {WantedDevice::Part::client,
                                  {{number, peer_at(tunnel_endpoint(known.host, kRelayPort), peer.relay_handshakes)}}};
    const TunnelWay first =
        its_way != 0 || own_way != 0 || map_.relays.empty() ? kDirectWay : map_.relays.begin()->first;
    wanted->routes[number] = {peer.way == 0 ? first : peer.way, limit_of(number, peer).inside, peer.way == 0};
  }
  return wanted;
}

TunnelPath TunnelPaths::path_to(TunnelNumber number, const Peer& peer) const {
  TunnelPath path;
  path.set_node_id(map_.peers.at(number).id);
  path.set_state(peer.state);
  if (peer.state < TunnelPath::RELAYED) return path;
  path.set_round_trip_ns(peer.ways.at(peer.way).round_trip_ns);
  const std::uint32_t link_mtu = limit_of(number, peer).link;
  path.set_link_mtu(link_mtu == 0 ? map_.mtu + tunnel::kOverheadBytes : link_mtu);
  const TunnelNumber relay = peer.way == kDirectWay ? 0 : map_.relays.at(peer.way);
  if (relay == 0 || relay == number || relay == map_.own) {  // no third node is between them
    path.set_state(TunnelPath::DIRECT);
    if (const auto seen = seen_.peers.find({peer.way, number}); seen != seen_.peers.end())
      path.set_endpoint(seen->second.endpoint);
  } else {
    path.set_relay_id(map_.peers.at(relay).id);
  }
  return path;
}

std::optional<PathReport> TunnelPaths::take_report(std::int64_t now_ns) {
  const std::int64_t pause_ns = !has_news_ ? kPathRefresh_ns * scale() : (scale() - 1) * kPathDead_ns;
  if ((!is_on() && !has_news_) || (reported_ns_ != 0 && now_ns - reported_ns_ < pause_ns)) return std::nullopt;
  has_news_ = false;
  reported_ns_ = now_ns;
  std::vector<TunnelPath> paths;
  paths.reserve(peers_.size());
  for (const auto& [number, peer] : peers_) paths.push_back(path_to(number, peer));
  std::ranges::stable_sort(paths, {}, [](const TunnelPath& path) {
    return std::tuple{std::min(path.state(), TunnelPath::RELAYED), path.link_mtu(), path.state()};
  });
  PathReport report;
  report.set_peers(static_cast<std::uint32_t>(paths.size()));
  for (TunnelPath& path : paths | std::views::take(kPeersASecond)) *report.add_paths() = std::move(path);
  if (is_on()) report.set_error(seen_.error);
  return report;
}

}  // namespace skein::plan
