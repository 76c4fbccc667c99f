#include "netmesh/plan/bridge_networks.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "events/base/text.h"
#include "netmesh/plan/address_bytes.h"
#include "netmesh/plan/interfaces.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/network_index.h"

namespace skein::mesh {
namespace {

constexpr std::uint32_t kMtuMin = 68;
// Numbers from linux/if_link.h.
using Modes = std::span<const std::pair<const char*, std::uint32_t>>;
constexpr std::pair<const char*, std::uint32_t> kMacvlanModes[] = {
    {"bridge", 4}, {"private", 1}, {"vepa", 2}, {"passthru", 8}};
constexpr std::pair<const char*, std::uint32_t> kIpvlanModes[] = {{"l2", 0}, {"l3", 1}, {"l3s", 2}};

std::string option(const Network& network, std::string_view key, std::string otherwise) {
  for (const Label& each : network.spec().driver_options())
    if (each.key() == key) return each.value();
  return otherwise;
}

bool is_on(const Network& network, std::string_view key) {
  const std::string value = option(network, key, "true");
  return value != "false" && value != "0";
}

std::uint32_t own_mtu(const Network& network) {
  const auto mtu = leading_number<std::uint32_t>(option(network, "com.docker.network.driver.mtu", ""));
  if (mtu >= kMtuMin) return mtu;
  return is_bridge(network) ? 1500 : 0;
}

BridgeNetwork bridge_network(const Network& network) {
  BridgeNetwork out;
  out.id = network.id();
  out.name = network.spec().name();
  out.kind = is_bridge(network) ? "bridge" : network.spec().driver();
  if (const auto mode = mode_of(network)) out.mode = *mode;
  out.link = out.is_bridge() ? bridge_link_of(network) : parent_of(network);
  out.mtu = own_mtu(network);
  out.internal = network.spec().internal();
  out.isolated = !is_on(network, "com.docker.network.bridge.enable_icc");
  out.masquerade = is_on(network, "com.docker.network.bridge.enable_ip_masquerade");
  for (const IpamConfig& config : network.ipam()) {
    if (is_v6(config.subnet())) {
      if (out.six.empty()) out.six = config.gateway() + config.subnet().substr(config.subnet().find('/'));
    } else if (const auto subnet = Subnet::parse(config.subnet()); subnet && out.subnet.none()) {
      out.subnet = *subnet;
      out.gateway = address_in(config.gateway());
    }
  }
  return out;
}

}  // namespace

bool is_bridge(const Network& network) {
  const std::string& driver = network.spec().driver();
  return driver != "macvlan" && driver != "ipvlan";
}

std::string parent_of(const Network& network) { return option(network, "parent", ""); }

Result<std::uint32_t> mode_of(const Network& network) {
  if (is_bridge(network)) return std::uint32_t{0};
  const bool macvlan = network.spec().driver() == "macvlan";
  const std::string typed = option(network, macvlan ? "macvlan_mode" : "ipvlan_mode", macvlan ? "bridge" : "l2");
  std::string known;
  for (const auto& [name, mode] : macvlan ? Modes{kMacvlanModes} : Modes{kIpvlanModes}) {
    if (typed == name) return mode;
    known += (known.empty() ? "" : ", ") + std::string{name};
  }
  return invalid("unknown " + network.spec().driver() + " mode '" + typed + "'; use one of " + known);
}

BridgeNetwork gateway_bridge(const Subnet& subnet) {
  BridgeNetwork out;
  out.name = kBridgeNetworkName;
  out.link = kBridgeLink;
  out.subnet = subnet;
  out.gateway = subnet.gateway();
  out.isolated = true;
  return out;
}

std::string bridge_link_of(const Network& network) {
  return option(network, "com.docker.network.bridge.name", "br-" + network.id().substr(0, 12));
}

BridgeNetworks bridge_networks(const std::vector<Network>& own, std::vector<std::string>& problems) {
  BridgeNetworks out;
  for (const Network& network : own) {
    BridgeNetwork one = bridge_network(network);
    if (one.subnet.none() || one.gateway.none())
      problems.push_back(fmt::format("network {}: it has no IPv4 subnet", one.name));
    else
      out.emplace(network.id(), std::move(one));
  }
  return out;
}

namespace {

const TaskNetwork* first_open(const WantedSandbox& sandbox, const BridgeNetworks& networks, bool bridges_only) {
  const TaskNetwork* chosen = nullptr;
  std::pair<std::int64_t, std::string> best;
  for (const TaskNetwork& attachment : sandbox.networks) {
    const auto network = networks.find(attachment.network_id());
    if (network == networks.end() || network->second.internal || attachment.addresses().empty()) continue;
    if (bridges_only && !network->second.is_bridge()) continue;
    std::pair<std::int64_t, std::string> rank{-settings_for(sandbox, attachment.network_id()).gateway_priority,
                                              network->second.name};
    if (chosen != nullptr && best < rank) continue;
    best = std::move(rank);
    chosen = &attachment;
  }
  return chosen;
}

// The interface in the sandbox, for every kind of network.
Link end_in(const BridgeNetwork& network, const TaskNetwork& attachment, const char* kind) {
  const Ipv4 address = address_in(attachment.addresses(0));
  Link end;
  end.kind = kind;
  end.mac = attachment.mac().empty() ? mac_of(address) : attachment.mac();
  end.mtu = network.mtu;
  end.addresses = {network.subnet.with(address)};
  if (const std::string six = six_in(attachment.addresses()); !six.empty()) end.addresses.insert(six);
  return end;
}

}  // namespace

const TaskNetwork* way_out(const WantedSandbox& sandbox, const BridgeNetworks& networks) {
  return first_open(sandbox, networks, false);
}
const TaskNetwork* way_in(const WantedSandbox& sandbox, const BridgeNetworks& networks) {
  return first_open(sandbox, networks, true);
}

bool has_names(const WantedSandbox& sandbox) {
  return std::any_of(sandbox.networks.begin(), sandbox.networks.end(),
                     [](const TaskNetwork& one) { return one.network_id() != kDefaultBridge; });
}

void add_bridge(const BridgeNetwork& network, Netns& node) {
  Link& bridge = node.links[network.link];
  bridge.kind = "bridge";
  bridge.mac = mac_of(network.gateway);
  bridge.mtu = network.mtu;
  bridge.addresses = {network.subnet.with(network.gateway)};
  if (!network.six.empty()) bridge.addresses.insert(network.six);
  node.sysctls[fmt::format("net.ipv4.conf.{}.route_localnet", network.link)] = "1";
}

void add_bridge_leg(const BridgeNetwork& network, const BridgeLeg& names, Netns& space, Netns& node) {
  Link& port = node.links[names.outside];
  port.kind = "veth";
  port.mtu = network.mtu;
  port.master = network.link;
  port.port = {true, true, true};
  space.links[names.inside] = end_in(network, names.attachment, "veth");
}

void add_direct_link(const BridgeNetwork& network, const BridgeLeg& names, Netns& space) {
  Link& end = space.links[names.inside] = end_in(network, names.attachment, network.kind.c_str());
  if (network.kind == "ipvlan") end.mac.clear();  // it has that of its parent
  end.parent = network.link;
  end.mode = network.mode;
}

}  // namespace skein::mesh
