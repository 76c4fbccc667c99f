#include "netmesh/kernel/tunnel_devices.h"

#include <fmt/format.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "actors/plan/network/tunnel_map.h"
#include "events/base/host_addresses.h"
#include "events/base/text_encoding.h"
#include "events/base/unique_fd.h"
#include "netmesh/kernel/sysctl.h"
#include "netmesh/kernel/wireguard.h"
#include "netmesh/plan/names.h"

namespace skein::mesh {
namespace {

std::string tunnel_link_prefix() {
  struct stat space = {};
  ::stat("/proc/thread-self/ns/net", &space);
  return fmt::format("{}{:x}-", kTunnelLinkPrefix, space.st_ino & 0xffffffU);
}

// Those of containers' bridges lead nowhere for another machine.
std::vector<std::string> endpoints_of_machine(const std::map<std::string, SeenLink>& links) {
  std::vector<std::string> endpoints;
  for (const auto& [name, link] : links) {
    if (!link.up || name.starts_with("sk") || name.starts_with("docker") || name.starts_with("br-")) continue;
    for (const std::string& cidr : link.addresses)
      if (std::string one = plan::tunnel_endpoint(cidr.substr(0, cidr.find('/')), kDirectPort); !one.empty())
        endpoints.push_back(std::move(one));
  }
  std::ranges::stable_partition(endpoints, [](const std::string& one) { return !one.starts_with('['); });
  return endpoints;
}

// 0: unknown. Connecting a UDP socket sends nothing.
std::uint32_t mtu_towards(const std::string& endpoint) {
  const std::size_t colon = endpoint.rfind(':'), bracket = endpoint.starts_with('[') ? 1 : 0;
  if (colon == std::string::npos) return 0;
  addrinfo hints{};
  hints.ai_socktype = SOCK_DGRAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(endpoint.substr(bracket, colon - 2 * bracket).c_str(), "9", &hints, &found) != 0) return 0;
  const HostAddresses to{found};
  const UniqueFd fd{::socket(to->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  const auto [level, option] =
      bracket == 0 ? std::pair<int, int>{IPPROTO_IP, IP_MTU} : std::pair<int, int>{IPPROTO_IPV6, IPV6_MTU};
  int mtu = 0;
  socklen_t size = sizeof mtu;
  const bool is_known =
      ::connect(fd.get(), to->ai_addr, to->ai_addrlen) == 0 && ::getsockopt(fd.get(), level, option, &mtu, &size) == 0;
  return is_known ? static_cast<std::uint32_t>(mtu) : 0;
}

}  // namespace

bool has_tunnel_links() {
  const std::unique_ptr<struct if_nameindex, decltype(&::if_freenameindex)> all{::if_nameindex(), ::if_freenameindex};
  for (const struct if_nameindex* one = all.get(); one != nullptr && one->if_name != nullptr; ++one)
    if (std::string_view{one->if_name}.starts_with(tunnel_link_prefix())) return true;
  return false;
}

Result<void> remove_tunnel() {
  Result<Links> links = Links::open();
  Result<TunnelRoutes> routes = TunnelRoutes::open();
  if (!links || !routes) return links ? routes.refusal() : links.refusal();
  const auto all = links->links();
  if (!all) return all.refusal();
  const std::string prefix = tunnel_link_prefix();
  for (const auto& [name, link] : *all)
    if (auto removed = name.starts_with(prefix) ? links->remove(name) : Result<void>{}; !removed) return removed;
  Result<TunnelHops> hops = routes->read();
  if (!hops) return hops.refusal();
  if (hops->empty()) return {};
  if (auto removed = routes->remove_rules(); !removed) return removed;
  return routes->make({}, *hops);
}

TunnelDevices::TunnelDevices(std::string key_path, RunProgram run)
    : key_path_{std::move(key_path)}, run_{std::move(run)}, prefix_{tunnel_link_prefix()} {}

std::string TunnelDevices::name_of(TunnelWay way) const {
  return way == kDirectWay ? prefix_ + "d" : prefix_ + std::to_string(way);
}

// An answer may come by another device than the one by which this node sends, so the filter of sources is loose.
Result<void> TunnelDevices::make_link(Links& links, TunnelWay way, const WantedTunnel& wanted, const SeenLink* have) {
  const std::string name = name_of(way);
  const std::set<std::string> addresses{Ipv4{tunnel_address(0, wanted.own)}.text() + "/32",
                                        Ipv4{tunnel_address(way, wanted.own)}.text() + "/32"};
  const bool is_usable = have != nullptr && std::ranges::includes(addresses, have->addresses);
  if (have != nullptr && !is_usable)
    if (auto removed = links.remove(name); !removed) return removed;
  if (auto made = is_usable ? Result<void>{} : make_wireguard(links, run_, name); !made) return made;
  const Result<int> index = links.index_of(name);
  if (!index) return index.refusal();
  if (!is_usable) (void)disable_ipv6(name);
  for (const auto& [key, value] : {std::pair{"rp_filter", "2"}, {"accept_redirects", "0"}, {"send_redirects", "0"}})
    if (auto written = write_sysctl(fmt::format("net.ipv4.conf.{}.{}", name, key), value); !written) return written;
  if (!is_usable || !have->up || have->mtu != wanted.mtu || have->addresses != addresses) {
    Link link;
    link.mtu = wanted.mtu;
    if (auto dressed = links.dress(name, link); !dressed) return dressed;
    for (const std::string& cidr : addresses)
      if (auto added = links.add_address(*index, cidr); !added) return added;
  }
  indexes_[way] = *index;
  return {};
}

Result<void> TunnelDevices::make_links(const WantedTunnel& wanted) {
  Result<Links> links = Links::open();
  if (!links) return links.refusal();
  const auto all = links->links();
  if (!all) return all.refusal();
  seen_.endpoints = endpoints_of_machine(*all);
  Result<void> all_done;
  for (const auto& [name, link] : *all) {
    const auto is_it = [&](TunnelWay way) { return name == name_of(way); };
    if (!name.starts_with(prefix_) || std::ranges::any_of(wanted.devices | std::views::keys, is_it)) continue;
    if (auto removed = links->remove(name); !removed) all_done = removed;
  }
  indexes_.clear();
  for (const auto& [way, device] : wanted.devices) {
    const auto have = all->find(name_of(way));
    if (auto made = make_link(*links, way, wanted, have == all->end() ? nullptr : &have->second); !made)
      all_done = made;
  }
  return all_done;
}

Result<void> TunnelDevices::configure(TunnelWay way, const WantedDevice& device) {
  const Result<std::string> key = wireguard_private_key(key_path_);
  if (!key) return key.refusal();
  const Result<SeenWireguard> seen = read_wireguard(run_, name_of(way));
  if (!seen) return seen.refusal();
  for (const auto& [number, peer] : device.peers)
    if (const auto known = seen->peers.find(base64(peer.key)); known != seen->peers.end())
      seen_.peers[{way, number}] = {known->second.endpoint, mtu_towards(known->second.endpoint)};
  const WantedDevice* before = applied_ && applied_->devices.contains(way) ? &applied_->devices.at(way) : nullptr;
  const auto now_s = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  Result<void> done = edit_wireguard(run_, name_of(way), wireguard_edits(device, *seen, {way, *key, before, now_s}));
  if (done || device.part == WantedDevice::Part::client) return done;
  return Refusal{Errc::fault,
                 fmt::format("UDP port {}: {}", way == kDirectWay ? kDirectPort : kRelayPort, done.refusal().text)};
}

Result<void> TunnelDevices::route(const WantedTunnel& wanted, bool reads) {
  Result<TunnelRoutes> routes = TunnelRoutes::open();
  if (!routes) return routes.refusal();
  if (reads) {
    Result<TunnelHops> hops = routes->read();
    if (!hops) return hops.refusal();
    hops_ = *std::move(hops);
  }
  const auto range = [](TunnelWay way, TunnelNumber number, unsigned length) {
    return Subnet::around(Ipv4{tunnel_address(way, number)}, length);
  };
  const Ipv4 own{tunnel_address(0, wanted.own)};
  TunnelHops hops{{{kTunnelTable, range(0, 0, 8)}, {}}};
  std::string relay_link;
  for (const auto& [way, index] : indexes_) {
    hops[{kTunnelTable, range(way, 0, 16)}] = {index, Ipv4{tunnel_address(way, wanted.own)}};
    if (wanted.devices.at(way).part != WantedDevice::Part::relay) continue;
    hops[{kRelayTable, range(0, 0, 16)}] = {index, own};
    relay_link = name_of(way);
  }
  for (const auto& [number, one] : wanted.routes) {
    const TunnelHops::key_type place{kTunnelTable, range(0, number, 32)};
    if (const auto there = hops_.find(place); one.is_guess && there != hops_.end())
      hops.insert(*there);
    else if (const auto index = indexes_.find(one.way); index != indexes_.end())
      hops[place] = {index->second, own, one.mtu};
  }
  const Result<void> made = routes->make(hops, hops_);
  const Result<void> ruled = reads ? routes->add_rules(relay_link) : Result<void>{};
  return made ? ruled : made;
}

void TunnelDevices::apply(const std::shared_ptr<const WantedTunnel>& wanted, bool sweeps) {
  const auto part_of = [](const auto& device) { return std::pair{device.first, device.second.part}; };
  const bool reads = sweeps || !applied_ || applied_->own != wanted->own || applied_->mtu != wanted->mtu ||
                     !std::ranges::equal(applied_->devices, wanted->devices, {}, part_of, part_of);
  if (reads) seen_ = {};
  const auto note = [this](const Result<void>& done) {
    if (!done && seen_.error.empty()) seen_.error = done.refusal().text;
  };
  if (reads) note(make_links(*wanted));
  note(route(*wanted, reads));
  for (const auto& [way, device] : wanted->devices)
    if (indexes_.contains(way) && (reads || device != applied_->devices.at(way))) note(configure(way, device));
  applied_ = wanted;
}

}  // namespace skein::mesh
