#include "netmesh/plan/overlay_peers.h"

#include <algorithm>
#include <iterator>

#include "netmesh/plan/names.h"
#include "netmesh/plan/transport_problem.h"

namespace skein::mesh {
namespace {

struct PeerTask {
  Ipv4 address;
  Ipv4 node;        // none: this one
  std::string six;  // empty: no entry
  auto operator<=>(const PeerTask&) const = default;
};

template <class Item>
std::vector<Item> sorted_without(const std::vector<Item>& some, const std::vector<Item>& others) {
  std::vector<Item> rest;
  std::ranges::set_difference(some, others, std::back_inserter(rest));
  return rest;
}

// Sorted.
std::vector<PeerTask> tasks_in(const std::vector<std::shared_ptr<const TaskGroup>>& groups, bool has_ipv6) {
  std::vector<PeerTask> tasks;
  for (const auto& group : groups)
    for (const OverlayTask& task : group->tasks) {
      const auto six = task.local || !has_ipv6 ? group->sixes.end() : group->sixes.find(task.address);
      tasks.push_back({task.address, task.local ? Ipv4{} : task.node, six == group->sixes.end() ? "" : six->second});
    }
  std::ranges::sort(tasks);
  return tasks;
}

// ARP for a task of another node is answered here, and its frames go to that node. The result has the entries
// of all ports, because they show which addresses are in use on this node.
Neighbours entries_of(const OverlayPeers& peers, const std::vector<PeerTask>& tasks, const std::vector<Ipv4>& routers) {
  const auto end_of = [&peers](Ipv4 router) {
    const auto end = peers.ends.find(router);
    return end == peers.ends.end() ? router : end->second;
  };
  Neighbours out;
  for (const auto& [address, node, six] : tasks) {
    const std::string text = address.text(), mac = mac_of(address);
    if (peers.is_ingress) out.macs[{kOverlayBridge, text}] = node.none() ? mac : router_mac(node);
    if (node.none()) continue;
    out.macs[{kOverlayVxlan, text}] = mac;
    if (!six.empty()) out.macs[{kOverlayVxlan, six}] = mac;
    out.forwards[{kOverlayVxlan, mac}] = end_of(node);
  }
  for (const auto& [port, address] : peers.ports) out.forwards[{port, mac_of(address)}] = {};
  for (const Ipv4 node : routers) out.forwards[{kOverlayVxlan, router_mac(node)}] = end_of(node);
  if (peers.is_ingress) out.macs.try_emplace({kOverlayBridge, kAnyRouter.text()}, router_mac({}));
  return out;
}

bool has_moved_ends(const EndsByRouter& want, const EndsByRouter& have) {
  return want.empty() != have.empty() || std::ranges::any_of(want, [&have](const auto& end) {
           const auto before = have.find(end.first);
           return before != have.end() && before->second != end.second;
         });
}

template <class Map>
void compare_entries(const Map& want, const Map& have, Map& fresh, Map& gone) {
  std::ranges::set_difference(want, have, std::inserter(fresh, fresh.end()));
  std::ranges::set_difference(have, want, std::inserter(gone, gone.end()), want.value_comp());  // compares the keys
}

}  // namespace

OverlayPeers peers_of(const Overlay& overlay, const NetworkIndex& index) {
  OverlayPeers peers;
  for (const auto& [service, group] : overlay.tasks->groups()) peers.groups.push_back(group);
  std::ranges::sort(peers.groups);
  peers.has_ipv6 = overlay.mtu >= kLeastIpv6Mtu;
  peers.is_ingress = overlay.network->spec().ingress();
  peers.ends = overlay.encrypted ? index.ends.encrypted : index.ends.plain;
  if (!peers.is_ingress) return peers;
  for (const auto& [id, node] : index.ends.routers)
    if (node != index.node) peers.routers.push_back(node);
  std::ranges::sort(peers.routers);
  peers.routers.erase(std::unique(peers.routers.begin(), peers.routers.end()), peers.routers.end());
  return peers;
}

Neighbours neighbours_of(const OverlayPeers& peers) {
  return entries_of(peers, tasks_in(peers.groups, peers.has_ipv6), peers.routers);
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
  if (want.is_ingress != have.is_ingress || want.has_ipv6 != have.has_ipv6 || has_moved_ends(want.ends, have.ends))
    return neighbour_change(neighbours_of(want), neighbours_of(have));
  const std::vector<PeerTask> to = tasks_in(sorted_without(want.groups, have.groups), want.has_ipv6);
  const std::vector<PeerTask> from = tasks_in(sorted_without(have.groups, want.groups), have.has_ipv6);
  return neighbour_change(entries_of(want, sorted_without(to, from), sorted_without(want.routers, have.routers)),
                          entries_of(have, sorted_without(from, to), sorted_without(have.routers, want.routers)));
}

}  // namespace skein::mesh
