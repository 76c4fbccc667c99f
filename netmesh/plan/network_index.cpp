#include "netmesh/plan/network_index.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <unordered_map>

#include "events/base/text.h"
#include "events/domain/tunnel.h"
#include "netmesh/plan/address_bytes.h"
#include "netmesh/plan/esp_keys.h"
#include "netmesh/plan/transport_problem.h"

namespace skein::mesh {
namespace {

constexpr std::uint32_t kVxlanBytes = 50;
constexpr std::uint32_t kLeastMtu = 576;

bool is_encrypted(const Network& network) {
  const auto& options = network.spec().driver_options();
  return std::any_of(options.begin(), options.end(), [](const Label& one) { return one.key() == "encrypted"; });
}

// An overlay with IPv6 that was made for packets in the clear keeps it, at the price of fragments.
std::uint32_t mtu_of(const Overlay& overlay, const OverlayEnds& ends) {
  std::uint32_t link = ends.link_mtu;
  for (const Label& option : overlay.network->spec().driver_options()) {
    if (option.key() == "com.docker.network.driver.mtu") link = leading_number(option.value(), link);
  }
  const auto inside = [link](std::uint32_t outer) {
    return std::max(std::min(link, outer), kLeastMtu + kVxlanBytes) - kVxlanBytes;
  };
  if (overlay.uses_ipsec) return (inside(link) - kSealBytes) / 4 * 4;
  if (ends.is_one_lan && !overlay.encrypted) return inside(link);
  const std::uint32_t mtu = inside(std::max(std::min(link, ends.link_mtu), kLeastMtu) - tunnel::kOverheadBytes);
  return overlay.network->spec().ipv6() && inside(link) >= kLeastIpv6Mtu ? std::max(mtu, kLeastIpv6Mtu) : mtu;
}

std::vector<OverlaySubnet> subnets_of(const Network& network) {
  std::vector<OverlaySubnet> out;
  for (const IpamConfig& config : network.ipam()) {
    const auto subnet = Subnet::parse(config.subnet());
    if (!subnet) continue;  // of IPv6
    const Ipv4 gateway = address_in(config.gateway());
    out.push_back({*subnet, gateway.none() ? subnet->gateway() : gateway});
  }
  return out;
}

Overlay overlay_of(const Network& network, const OverlayEnds& ends) {
  Overlay overlay;
  overlay.network = &network;
  overlay.subnets = subnets_of(network);
  overlay.encrypted = is_encrypted(network);
  overlay.uses_ipsec = overlay.encrypted && !ends.is_decided;
  overlay.mtu = mtu_of(overlay, ends);
  return overlay;
}

}  // namespace

Ipv4 address_in(const std::string& cidr) {
  const auto address = Ipv4::parse(cidr.substr(0, cidr.find('/')));
  return address ? *address : Ipv4{};
}

Ipv4 first_address(const TaskNetwork& attachment) {
  return attachment.addresses().empty() ? Ipv4{} : address_in(attachment.addresses(0));
}

const TaskNetwork& attachment_to(const std::string& network_id, const MeshTask& task) {
  const auto found = std::ranges::find(task.networks(), network_id, &TaskNetwork::network_id);
  return found == task.networks().end() ? TaskNetwork::default_instance() : *found;
}

Subnet subnet_of(const TaskNetwork& attachment) {
  const std::string cidr = attachment.addresses().empty() ? "" : attachment.addresses(0);
  const Result<Subnet> sized = Subnet::parse("0.0.0.0/" + cidr.substr(cidr.find('/') + 1));
  return sized && !address_in(cidr).none() ? Subnet::around(address_in(cidr), sized->prefix) : Subnet{};
}

std::string six_in(const google::protobuf::RepeatedPtrField<std::string>& addresses) {
  const auto six = std::find_if(addresses.begin(), addresses.end(), is_v6);
  return six == addresses.end() ? std::string{} : *six;
}

const OverlaySubnet& Overlay::around(Ipv4 address) const {
  const auto found = std::find_if(subnets.begin(), subnets.end(),
                                  [&](const OverlaySubnet& one) { return one.subnet.contains(address); });
  return found == subnets.end() ? subnets.front() : *found;
}

bool Overlay::is_held_by(const std::string& task_id, Ipv4 address, std::uint64_t since) const {
  const PackedMeshTask* holder = tasks->holder_of(address);
  return holder == nullptr ? index < since : holder->id() == task_id;
}

NetworkIndex::NetworkIndex(const WantedNetwork& wanted) { update(wanted); }

void NetworkIndex::update(const WantedNetwork& wanted) {
  node = {};
  ends = {};
  overlays.clear();
  sixes.clear();
  problems.clear();
  if (wanted.state == nullptr) return groups_.update({}, {});
  const SwarmNetworks& state = *wanted.state;
  ends = overlay_ends(state, wanted.node_id, problems);
  if (const auto own = ends.routers.find(wanted.node_id); own != ends.routers.end()) node = own->second;
  TaskPlaces places{node, ends.routers, {}};
  for (const WantedSandbox& sandbox : wanted.sandboxes) places.local[sandbox.task.str()] = sandbox.serving;
  for (const std::string& id : wanted.dead_paths)
    if (const auto other = ends.routers.find(id); other != ends.routers.end() && ends.is_inside(other->second))
      places.unreachable.insert(*other);
  groups_.update(state.tasks(), std::move(places));
  for (const Network& network : state.networks()) add_overlay(network, state.index());
  for (const MeshService& service : state.services()) add_virtual_ips(service);
  add_members(state);
}

void NetworkIndex::add_overlay(const Network& network, std::uint64_t index) {
  Overlay overlay = overlay_of(network, ends);
  if (overlay.subnets.empty())
    return problems.push_back(fmt::format("network {}: it has no IPv4 subnet", network.spec().name()));
  overlay.index = index;
  overlay.tasks = &groups_.on(network.id());
  for (const auto& [service, group] : overlay.tasks->groups()) {
    sixes.insert(group->sixes.begin(), group->sixes.end());
    for (const std::string& conflict : group->conflicts)
      problems.push_back(fmt::format("network {}: {}", network.spec().name(), conflict));
  }
  overlays.emplace(network.id(), std::move(overlay));
}

void NetworkIndex::add_members(const SwarmNetworks& state) {
  std::unordered_map<std::string_view, std::set<Overlay*>> by_service;
  for (auto& [id, overlay] : overlays)
    for (const auto& [service, group] : overlay.tasks->groups())
      if (!group->tasks.empty()) by_service[service].insert(&overlay);
  for (const MeshService& service : state.services()) {
    std::set<Overlay*>& own = by_service[service.id()];
    for (const VirtualIp& vip : service.virtual_ips())
      if (const auto found = overlays.find(vip.network_id()); found != overlays.end()) own.insert(&found->second);
    for (Overlay* overlay : own) overlay->members.push_back(&service);
  }
}

// On a network with both families a service has one of each.
void NetworkIndex::add_virtual_ips(const MeshService& service) {
  std::map<std::string, Ipv4> fours;
  for (const VirtualIp& vip : service.virtual_ips()) {
    if (!is_v6(vip.addr())) fours[vip.network_id()] = address_in(vip.addr());
  }
  for (const VirtualIp& vip : service.virtual_ips()) {
    const Ipv4 four = is_v6(vip.addr()) ? fours[vip.network_id()] : Ipv4{};
    if (!four.none()) sixes[four] = vip.addr().substr(0, vip.addr().find('/'));
  }
}

TasksByVip6 NetworkIndex::in_ipv6(const std::map<Ipv4, Weights>& vips) const {
  TasksByVip6 out;
  for (const auto& [vip, backends] : vips) {
    const auto six = sixes.find(vip);
    if (six == sixes.end()) continue;
    std::set<std::string>& tasks = out[six->second];
    for (const auto& [backend, weight] : backends)
      if (const auto task = sixes.find(backend.address); task != sixes.end()) tasks.insert(task->second);
  }
  return out;
}

const Overlay* NetworkIndex::ingress() const {
  const auto found = std::find_if(overlays.begin(), overlays.end(),
                                  [](const auto& entry) { return entry.second.network->spec().ingress(); });
  return found == overlays.end() ? nullptr : &found->second;
}

}  // namespace skein::mesh
