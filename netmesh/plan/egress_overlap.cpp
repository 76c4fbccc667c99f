#include "netmesh/plan/egress_overlap.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "netmesh/plan/address_bytes.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/subnet_choice.h"

namespace skein::mesh {
namespace {

bool is_virtual_ip(const SwarmNetworks& state, Ipv4 address) {
  for (const MeshService& service : state.services())
    for (const VirtualIp& vip : service.virtual_ips())
      if (address_in(vip.addr()) == address) return true;
  return false;
}

}  // namespace

Ipv4 address_beside_overlays(const WantedSandbox& sandbox, const Subnet& bridge, const std::set<Ipv4>& taken) {
  std::vector<Subnet> overlapping;
  for (const TaskNetwork& network : sandbox.networks) {
    if (network.addresses().empty() || is_v6(network.addresses(0))) continue;
    const auto subnet = network_of(network.addresses(0));
    if (subnet && subnet->overlaps(bridge)) overlapping.push_back(*subnet);
  }
  if (overlapping.empty()) return {};
  Ipv4 highest;
  for (Ipv4 address{bridge.broadcast().value - 1}; address > bridge.gateway(); --address.value) {
    if (taken.contains(address)) continue;
    if (std::ranges::none_of(overlapping, [address](const Subnet& one) { return one.contains(address); }))
      return address;
    highest = std::max(highest, address);
  }
  return highest;
}

std::array<Subnet, 2> halves_of(const Subnet& subnet) {
  return {Subnet::around(subnet.base, subnet.prefix + 1), Subnet::around(subnet.broadcast(), subnet.prefix + 1)};
}

std::string overlap_problem(const SwarmNetworks& state, const Overlay& overlay, Ipv4 own, const Subnet& bridge,
                            Ipv4 egress) {
  const Subnet& subnet = overlay.around(egress).subnet;
  // Tasks begin no connections on the ingress network, and answer there by a routing table of their own.
  if (!subnet.contains(egress) || overlay.network->spec().ingress()) return {};
  const bool is_routed_to_bridge = subnet.prefix < bridge.prefix && bridge.contains(own);
  const bool is_used_twice =
      egress != own && (overlay.tasks->holder_of(egress) != nullptr || is_virtual_ip(state, egress));
  if (!is_routed_to_bridge && !is_used_twice) return {};
  return fmt::format(
      "network {}: its subnet {} overlaps {} of this node's {}, so {} cannot be reached; "
      "create the network with another --subnet",
      overlay.network->spec().name(), subnet.text(), bridge.text(), kBridgeNetworkName,
      (is_routed_to_bridge ? own : egress).text());
}

}  // namespace skein::mesh
