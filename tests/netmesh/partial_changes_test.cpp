// Groups of tasks, neighbours and names that are made for a change only, compared with those made for the whole state.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>

#include "netmesh/dns/dns_names.h"
#include "netmesh/dns/zone_digests.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/overlay_peers.h"
#include "netmesh/plan/reassigned_addresses.h"
#include "tests/netmesh/network_steps.h"

namespace skein::mesh {
namespace {

// Each property of the state follows from one number, and change() draws one of those again.
class RandomSwarm {
 public:
  static constexpr int kCount = 4;  // of nodes, of networks and of services

  const WantedNetwork& change() {
    if (random_() % 50 == 0) steps_ = {};  // the next state shares no task
    wanted_ = next_state();
    index_.update(wanted_);
    return wanted_;
  }
  const NetworkIndex& index() const { return index_; }

 private:
  WantedNetwork next_state() {
    if (!drawn_.empty()) drawn_.erase(std::next(drawn_.begin(), static_cast<long>(random_() % drawn_.size())));
    NetworkState state;
    WantedNetwork wanted;
    wanted.node_id = "0";
    for (int number = 0; number < kCount; ++number) add_one_of_each(number, state);
    for (int number = 10; number < 22; ++number) add_task(number, state, wanted);
    wanted.state = steps_.next(state);
    return wanted;
  }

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
    network.set_id(value("node is on the network", number) == "0" ? "other" + id : id);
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

  void attach(int number, const std::string& network, MeshTask& task) {
    TaskNetwork& attachment = *task.add_networks();
    attachment.set_network_id(network);
    const std::string last = value("address", number, 10);
    attachment.add_addresses(fmt::format("10.0.{}.1{}/24", network, last));
    if (flag("has IPv6", number)) attachment.add_addresses(fmt::format("fd0{}::1{}/64", network, last));
    attachment.add_aliases("name" + value("alias", number, 8));
  }

  void add_task(int number, NetworkState& state, WantedNetwork& wanted) {
    MeshTask task;
    task.set_id(std::to_string(number));
    task.set_name("task" + task.id());
    task.set_service_id(flag("is standalone", number) ? "" : value("service", number));
    task.set_node_id(value("node", number, kCount + 1));
    task.set_serving(flag("serves", number));
    task.add_names("name" + value("host name", number, 8));
    const std::string first = value("network", number), second = value("second network", number, 2 * kCount);
    attach(number, first, task);
    if (second != first) attach(number + 100, second, task);
    if (value("is announced", number) != "0") *state.add_tasks() = task;
    if (task.node_id() != wanted.node_id) return;
    WantedSandbox& sandbox = wanted.sandboxes.emplace_back();
    sandbox.task = TaskId{task.id()};
    sandbox.serving = flag("sandbox serves", number);
    sandbox.networks.assign(task.networks().begin(), task.networks().end());
    if (task.service_id().empty()) sandbox.names = {task.name(), "name" + value("container's name", number, 8)};
  }

  std::mt19937 random_{1};
  std::map<std::pair<std::string, int>, std::size_t> drawn_;
  WantedNetwork wanted_;
  NetworkSteps steps_;
  NetworkIndex index_;
};

constexpr int kRandomChanges = 4000;

std::string task_line(const std::string& network, const MeshTask& task, const std::string& node, bool is_local,
                      bool serves) {
  return fmt::format("{} {} on {} {} {}", network, task.ShortDebugString(), node, is_local, serves);
}

// By one pass over the state. The task with the lowest id has an address, also if it cannot be reached.
std::set<std::string> reachable_tasks(const WantedNetwork& wanted) {
  std::map<std::string, std::string> nodes;
  for (const MeshNode& node : wanted.state->nodes()) nodes[node.id()] = node.addr();
  const std::string own = nodes.at(wanted.node_id);
  std::set<std::string> lines, taken;
  MeshTask task;
  for (const PackedMeshTask* packed : wanted.state->tasks().by_id()) {
    const auto here = std::ranges::find(wanted.sandboxes, TaskId{packed->unpack(task).id()}, &WantedSandbox::task);
    for (const TaskNetwork& attachment : task.networks()) {
      const std::string& network = attachment.network_id();
      if (std::ranges::count(wanted.state->networks(), network, &Network::id) == 0) continue;
      if (!taken.insert(attachment.addresses(0)).second) continue;
      if (here != wanted.sandboxes.end())
        lines.insert(task_line(network, task, own, true, task.serving() && here->serving));
      else if (const std::string& home = nodes[task.node_id()]; !home.empty() && home != own)
        lines.insert(task_line(network, task, home, false, task.serving()));
    }
  }
  return lines;
}

TEST(PartialChanges, OfGroupsGiveTheTasksOfTheState) {
  RandomSwarm swarm;
  for (int step = 0; step < kRandomChanges; ++step) {
    const WantedNetwork& wanted = swarm.change();
    std::set<std::string> lines;
    MeshTask told;
    for (const auto& [id, overlay] : swarm.index().overlays)
      for (const auto& [service, group] : overlay.tasks->groups())
        for (const OverlayTask& task : group->tasks) {
          ASSERT_EQ(task.task->service_id(), service);
          lines.insert(task_line(id, task.task->unpack(told), task.node.text(), task.local, task.serves));
        }
    ASSERT_EQ(lines, reachable_tasks(wanted)) << step;
    const NetworkIndex whole{wanted};
    ASSERT_EQ(swarm.index().problems, whole.problems) << step;
    ASSERT_EQ(swarm.index().sixes, whole.sixes) << step;
  }
}

TEST(PartialChanges, LeaveTheGroupsOfOtherServicesAlone) {
  NetworkState state;
  for (const char* id : {"1", "2"}) {
    MeshTask& task = *state.add_tasks();
    task.set_id(id);
    task.set_service_id(id);
    task.add_networks()->add_addresses(fmt::format("10.0.0.{}/24", id));
  }
  state.add_networks()->add_ipam()->set_subnet("10.0.0.0/24");
  NetworkSteps steps;
  NetworkIndex index;
  WantedNetwork wanted;
  const auto groups = [&] {
    wanted.state = steps.next(state);
    index.update(wanted);
    return index.overlays.at("").tasks->groups();
  };
  const NetworkTasks::Groups before = groups();
  state.mutable_tasks(1)->set_serving(true);
  const NetworkTasks::Groups after = groups();
  EXPECT_EQ(after.at("1"), before.at("1"));
  EXPECT_NE(after.at("2"), before.at("2"));
  state.add_nodes()->set_id("without tasks");
  state.mutable_nodes(0)->set_addr("10.9.1.1");
  EXPECT_EQ(groups(), after);
}

TEST(PartialChanges, FindAnAddressThatHasPassedToAnotherTask) {
  NetworkState state;
  MeshTask& task = *state.add_tasks();
  task.add_networks()->add_addresses("10.0.0.5/24");
  NetworkSteps steps;
  std::shared_ptr<const SwarmNetworks> known = steps.next({});
  const auto reassigned_to = [&](const char* id) {
    task.set_id(id);
    task.set_serving(!task.serving());
    const auto before = std::exchange(known, steps.next(state));
    AddressesBySpace found;
    add_reassigned_addresses(before->tasks(), known->tasks(), found);
    return found;
  };
  const AddressesBySpace passed{{overlay_space(""), {*Ipv4::parse("10.0.0.5")}}};
  EXPECT_TRUE(reassigned_to("a").empty());
  EXPECT_TRUE(reassigned_to("a").empty());
  EXPECT_EQ(reassigned_to("b"), passed);
}

TEST(PartialChanges, OfNeighboursEqualTheDifferenceOfAllEntries) {
  RandomSwarm swarm;
  std::map<std::string, OverlayPeers> before;
  std::size_t dead = 0;
  for (int step = 0; step < kRandomChanges; ++step) {
    swarm.change();
    for (const auto& [id, overlay] : swarm.index().overlays) {
      OverlayPeers peers = peers_of(overlay, swarm.index());
      for (const auto& [service, group] : overlay.tasks->groups())
        for (const OverlayTask& task : group->tasks)
          if (task.local) peers.ports[std::string{task.task->id()}] = task.address;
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
    const WantedNetwork& wanted = swarm.change();
    const NetworkIndex& index = swarm.index();
    std::set<std::string> kept;
    const ZoneDigests digests = zone_digests(wanted, index);
    for (const auto& [id, digest] : std::exchange(before, digests))
      if (digests.contains(id) && digests.at(id) == digest) kept.insert(id);
    ProxyNames message = DnsNames{wanted, index, kept}.message();
    message.mutable_kept()->Assign(kept.begin(), kept.end());
    served = DnsNames{message, served};
    ASSERT_EQ(served.message().SerializeAsString(),
              DnsNames(wanted, NetworkIndex{wanted}, {}).message().SerializeAsString())
        << step;
    kept_zones += message.kept_size();
  }
  EXPECT_GT(kept_zones, 2 * kRandomChanges);
}

}  // namespace
}  // namespace skein::mesh
