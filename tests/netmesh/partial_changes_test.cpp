// Neighbours and names that are made for a change only, compared with those made for the whole state.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "netmesh/dns/dns_names.h"
#include "netmesh/dns/zone_digests.h"
#include "netmesh/plan/overlay_peers.h"

namespace skein::mesh {
namespace {

// Each property of the state follows from one number, and change() draws one of those again.
class RandomSwarm {
 public:
  static constexpr int kCount = 4;  // of nodes, of networks and of services

  WantedNetwork change() {
    if (!drawn_.empty()) drawn_.erase(std::next(drawn_.begin(), static_cast<long>(random_() % drawn_.size())));
    auto state = std::make_shared<NetworkState>();
    WantedNetwork wanted;
    wanted.node_id = "0";
    wanted.state = state;
    for (int number = 0; number < kCount; ++number) add_one_of_each(number, *state);
    for (int number = 10; number < 22; ++number) add_task(number, *state, wanted);
    return wanted;
  }

 private:
  std::string value(const char* what, int of, unsigned limit = kCount) {
    return std::to_string(drawn_.try_emplace({what, of}, random_() % limit).first->second);
  }
  bool flag(const char* what, int of) { return value(what, of, 2) == "1"; }

  void add_one_of_each(int number, NetworkState& state) {
    const std::string id = std::to_string(number);
    MeshNode& node = *state.add_nodes();
    node.set_id(id);
    node.set_addr("10.9.1.1" + value("node's address", number, 6));
    Network& network = *state.add_networks();
    network.set_id(id);
    network.mutable_spec()->set_name("net" + value("network's name", number));
    network.mutable_spec()->set_ingress(number == 0);
    network.add_ipam()->set_subnet(fmt::format("10.0.{}.0/24", id));
    MeshService& service = *state.add_services();
    service.set_id(id);
    service.set_name("name" + value("service's name", number));
    VirtualIp& vip = *service.add_virtual_ips();
    vip.set_network_id(value("service's network", number, kCount + 1));
    vip.set_addr(fmt::format("10.0.{}.20{}/24", vip.network_id(), id));
  }

  void add_task(int number, NetworkState& state, WantedNetwork& wanted) {
    MeshTask task;
    task.set_id(std::to_string(number));
    task.set_name("task" + task.id());
    task.set_service_id(flag("is standalone", number) ? "" : value("service", number));
    task.set_node_id(value("node", number, kCount + 1));
    task.set_serving(flag("serves", number));
    task.add_names("name" + value("host name", number, 8));
    TaskNetwork& attachment = *task.add_networks();
    attachment.set_network_id(value("network", number));
    const std::string last = value("address", number, 10);
    attachment.add_addresses(fmt::format("10.0.{}.1{}/24", attachment.network_id(), last));
    if (flag("has IPv6", number)) attachment.add_addresses(fmt::format("fd0{}::1{}/64", attachment.network_id(), last));
    attachment.add_aliases("name" + value("alias", number, 8));
    if (value("is announced", number) != "0") *state.add_tasks() = task;
    if (task.node_id() != wanted.node_id) return;
    WantedSandbox& sandbox = wanted.sandboxes.emplace_back();
    sandbox.task = TaskId{task.id()};
    sandbox.serving = flag("sandbox serves", number);
    sandbox.networks = {attachment};
    if (task.service_id().empty()) sandbox.names = {task.name(), "name" + value("container's name", number, 8)};
  }

  std::mt19937 random_{1};
  std::map<std::pair<std::string, int>, std::size_t> drawn_;
};

constexpr int kRandomChanges = 4000;

TEST(PartialChanges, OfNeighboursEqualTheDifferenceOfAllEntries) {
  RandomSwarm swarm;
  std::map<std::string, OverlayPeers> before;
  std::size_t dead = 0;
  for (int step = 0; step < kRandomChanges; ++step) {
    const WantedNetwork wanted = swarm.change();
    const NetworkIndex index{wanted};
    for (const auto& [id, overlay] : index.overlays) {
      OverlayPeers peers = peers_of(overlay, index);
      for (const OverlayTask& task : overlay.tasks)
        if (task.local) peers.ports[task.task->id()] = task.address;
      const NeighbourChange change = neighbour_change(peers, before[id]);
      ASSERT_TRUE(change == neighbour_change(neighbours_of(peers), neighbours_of(before[id]))) << step;
      dead += change.dead.size();
      before[id] = std::move(peers);
    }
  }
  EXPECT_GT(dead, 100U);
}

TEST(PartialChanges, OfNamesGiveAllNames) {
  RandomSwarm swarm;
  DnsNames served;
  ZoneDigests before;
  int kept_zones = 0;
  for (int step = 0; step < kRandomChanges; ++step) {
    const WantedNetwork wanted = swarm.change();
    const NetworkIndex index{wanted};
    std::set<std::string> kept;
    for (const auto& [id, digest] : zone_digests(wanted, index))
      if (std::exchange(before[id], digest) == digest) kept.insert(id);
    ProxyNames message = DnsNames{wanted, index, kept}.message();
    message.mutable_kept()->Assign(kept.begin(), kept.end());
    served = DnsNames{message, served};
    ASSERT_EQ(served.message().SerializeAsString(), DnsNames(wanted, index, {}).message().SerializeAsString()) << step;
    kept_zones += message.kept_size();
  }
  EXPECT_GT(kept_zones, 2 * kRandomChanges);
}

}  // namespace
}  // namespace skein::mesh
