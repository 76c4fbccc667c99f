#include "netmesh/plan/network_index.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <string_view>
#include <unordered_map>

#include "netmesh/plan/address_bytes.h"
#include "netmesh/plan/esp_keys.h"

namespace skein::mesh {
namespace {

constexpr std::uint32_t kDefaultMtu = 1500;
constexpr std::uint32_t kVxlanBytes = 50;
constexpr std::uint32_t kLeastMtu = 576;

bool is_encrypted(const Network& network) {
  const auto& options = network.spec().driver_options();
  return std::any_of(options.begin(), options.end(), [](const Label& one) { return one.key() == "encrypted"; });
}

std::uint32_t mtu_of(const Network& network) {
  std::uint32_t mtu = kDefaultMtu;
  for (const Label& option : network.spec().driver_options()) {
    if (option.key() != "com.docker.network.driver.mtu") continue;
    const std::string& value = option.value();
    std::from_chars(value.data(), value.data() + value.size(), mtu);
  }
  const std::uint32_t inside = std::max(mtu, kLeastMtu + kVxlanBytes) - kVxlanBytes;
  return is_encrypted(network) ? (inside - kSealBytes) / 4 * 4 : inside;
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

Overlay overlay_of(const Network& network) {
  Overlay overlay;
  overlay.network = &network;
  overlay.subnets = subnets_of(network);
  overlay.mtu = mtu_of(network);
  overlay.encrypted = is_encrypted(network);
  return overlay;
}

}  // namespace

Ipv4 address_in(const std::string& cidr) {
  const auto address = Ipv4::parse(cidr.substr(0, cidr.find('/')));
  return address ? *address : Ipv4{};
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
  const auto holder = holders.find(address);
  return holder == holders.end() ? index < since : holder->second->id() == task_id;
}

// By id. Each task of the state is looked up in all three.
struct NetworkIndex::Lookups {
  std::unordered_map<std::string_view, bool> local;  // whether the sandbox serves
  std::unordered_map<std::string_view, Ipv4> nodes;
  std::unordered_map<std::string_view, Overlay&> overlays;
};

NetworkIndex::NetworkIndex(const WantedNetwork& wanted) {
  if (wanted.state == nullptr) return;
  const NetworkState& state = *wanted.state;
  for (const MeshNode& one : state.nodes()) {
    const Ipv4 address = address_in(one.addr());
    if (address.none()) {
      problems.push_back(fmt::format("node {}: \"{}\" is not an IPv4 address", one.id(), one.addr()));
    } else {
      nodes[one.id()] = address;
    }
  }
  if (const auto own = nodes.find(wanted.node_id); own != nodes.end()) node = own->second;
  for (const Network& network : state.networks()) {
    Overlay overlay = overlay_of(network);
    overlay.index = state.index();
    if (overlay.subnets.empty()) {
      problems.push_back(fmt::format("network {}: it has no IPv4 subnet", network.spec().name()));
    } else {
      overlays.emplace(network.id(), std::move(overlay));
    }
  }
  Lookups lookups{{}, {nodes.begin(), nodes.end()}, {}};
  for (auto& [id, overlay] : overlays) lookups.overlays.emplace(id, overlay);
  for (const WantedSandbox& sandbox : wanted.sandboxes) lookups.local[sandbox.task.str()] = sandbox.serving;
  for (const MeshTask& task : state.tasks()) add_task(task, lookups);
  for (const MeshService& service : state.services()) add_virtual_ips(service);
  for (auto& [id, overlay] : overlays) {
    for (const OverlayTask& task : overlay.tasks) overlay.services[task.task->service_id()].push_back(&task);
  }
  add_members(state);
}

void NetworkIndex::add_members(const NetworkState& state) {
  std::unordered_map<std::string_view, std::set<Overlay*>> by_service;
  for (auto& [id, overlay] : overlays)
    for (const auto& [service, tasks] : overlay.services) by_service[service].insert(&overlay);
  for (const MeshService& service : state.services()) {
    std::set<Overlay*>& own = by_service[service.id()];
    for (const VirtualIp& vip : service.virtual_ips())
      if (const auto found = overlays.find(vip.network_id()); found != overlays.end()) own.insert(&found->second);
    for (Overlay* overlay : own) overlay->members.push_back(&service);
  }
}

void NetworkIndex::add_task(const MeshTask& task, const Lookups& lookups) {
  const auto here = lookups.local.find(task.id());
  const auto home = lookups.nodes.find(task.node_id());
  const bool is_local = here != lookups.local.end();
  const bool is_on_its_way = !is_local && (home == lookups.nodes.end() || home->second == node);  // in or out
  const bool serves = task.serving() && (!is_local || here->second);
  for (const TaskNetwork& attachment : task.networks()) {
    const auto overlay = lookups.overlays.find(attachment.network_id());
    if (overlay == lookups.overlays.end() || attachment.addresses().empty()) continue;
    const Ipv4 address = address_in(attachment.addresses(0));
    if (address.none()) continue;
    const auto [holder, is_first] = overlay->second.holders.emplace(address, &task);
    if (!is_first) {
      problems.push_back(fmt::format("network {}: task {} has the address {} of task {}",
                                     overlay->second.network->spec().name(), task.id(), address.text(),
                                     holder->second->id()));
      continue;
    }
    if (is_on_its_way) continue;
    if (const std::string six = six_in(attachment.addresses()); !six.empty())
      sixes[address] = six.substr(0, six.find('/'));
    overlay->second.tasks.push_back({&task, address, is_local ? node : home->second, is_local, serves});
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
