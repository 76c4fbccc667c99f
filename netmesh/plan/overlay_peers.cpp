#include "netmesh/plan/overlay_peers.h"

#include <algorithm>
#include <iterator>

#include "netmesh/plan/names.h"
#include "netmesh/plan/transport_problem.h"

namespace skein::mesh {
namespace {

// Keeps all ports, because they show which addresses are in use on this node.
OverlayPeers without_common(const OverlayPeers& peers, const OverlayPeers& others) {
  if (peers.is_ingress != others.is_ingress) return peers;
  OverlayPeers rest{{}, {}, peers.ports, peers.is_ingress, {}};
  std::ranges::set_difference(peers.tasks, others.tasks, std::back_inserter(rest.tasks));
  std::ranges::set_difference(peers.sixes, others.sixes, std::inserter(rest.sixes, rest.sixes.end()));
  std::ranges::set_difference(peers.routers, others.routers, std::back_inserter(rest.routers));
  return rest;
}

template <class Map>
void compare_entries(const Map& want, const Map& have, Map& fresh, Map& gone) {
  std::ranges::set_difference(want, have, std::inserter(fresh, fresh.end()));
  std::ranges::set_difference(have, want, std::inserter(gone, gone.end()), want.value_comp());  // compares the keys
}

}  // namespace

OverlayPeers peers_of(const Overlay& overlay, const NetworkIndex& index) {
  OverlayPeers peers;
  peers.tasks.reserve(overlay.tasks.size());
  for (const OverlayTask& task : overlay.tasks) {
    peers.tasks.push_back({task.address, task.local ? Ipv4{} : task.node});
    if (task.local || overlay.mtu < kLeastIpv6Mtu) continue;
    if (const auto six = index.sixes.find(task.address); six != index.sixes.end()) peers.sixes.insert(*six);
  }
  std::ranges::sort(peers.tasks);
  peers.is_ingress = overlay.network->spec().ingress();
  if (!peers.is_ingress) return peers;
  for (const auto& [id, node] : index.nodes)
    if (node != index.node) peers.routers.push_back(node);
  std::ranges::sort(peers.routers);
  peers.routers.erase(std::unique(peers.routers.begin(), peers.routers.end()), peers.routers.end());
  return peers;
}

// ARP for a task of another node is answered here, and its frames go to that node.
Neighbours neighbours_of(const OverlayPeers& peers) {
  Neighbours out;
  for (const auto& [address, node] : peers.tasks) {
    const std::string text = address.text(), mac = mac_of(address);
    if (peers.is_ingress) out.macs[{kOverlayBridge, text}] = node.none() ? mac : router_mac(node);
    if (node.none()) continue;
    out.macs[{kOverlayVxlan, text}] = mac;
    out.forwards[{kOverlayVxlan, mac}] = node;
  }
  for (const auto& [address, six] : peers.sixes) out.macs[{kOverlayVxlan, six}] = mac_of(address);
  for (const auto& [port, address] : peers.ports) out.forwards[{port, mac_of(address)}] = {};
  for (const Ipv4 node : peers.routers) out.forwards[{kOverlayVxlan, router_mac(node)}] = node;
  if (peers.is_ingress) out.macs.try_emplace({kOverlayBridge, kAnyRouter.text()}, router_mac({}));
  return out;
}

NeighbourChange neighbour_change(const Neighbours& want, const Neighbours& have) {
  NeighbourChange change;
  if (want == have) return change;
  compare_entries(want.macs, have.macs, change.fresh.macs, change.gone.macs);
  compare_entries(want.forwards, have.forwards, change.fresh.forwards, change.gone.forwards);
  for (const auto& [key, node] : change.gone.forwards) change.dead.insert(address_of(key.second));
  for (const auto& [key, node] : want.forwards) change.dead.erase(address_of(key.second));
  change.dead.erase(Ipv4{});
  return change;
}

NeighbourChange neighbour_change(const OverlayPeers& want, const OverlayPeers& have) {
  return neighbour_change(neighbours_of(without_common(want, have)), neighbours_of(without_common(have, want)));
}

}  // namespace skein::mesh
