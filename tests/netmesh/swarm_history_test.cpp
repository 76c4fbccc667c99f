// A swarm's networks under random histories: tasks that come, serve, drain and go on two nodes, ports that are
// published and taken back, restarts and damage. After each step every kernel is what is wanted, told the dumb way
// round.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <thread>

#include "netmesh/kernel/links.h"
#include "netmesh/kernel/nft.h"
#include "netmesh/kernel/routing.h"
#include "netmesh/plan/names.h"
#include "tests/netmesh/swarm_lab.h"

namespace skein::mesh {
namespace {

constexpr int kNodes = 2;
constexpr int kTasks = 24;
constexpr int kChangesInAStep = 40;

// Which networks each service is on, and whether it has virtual IPs.
struct Kind {
  std::vector<int> networks;
  bool vip = true;
};
const std::map<std::string, Kind> kServices{
    {"web", {{0, 1}}}, {"api", {{0, 1, 2}}}, {"db", {{2}}}, {"names", {{1, 2}, false}}};

class SwarmHistory {
 public:
  SwarmHistory(Lab& lab, SwarmLab& swarm, unsigned seed) : lab_{lab}, swarm_{swarm}, random_{seed} {
    swarm.add_network(0, "ingress");
    for (const int network : {1, 2}) swarm.add_network(network, fmt::format("net{}", network));
    for (const auto& [name, kind] : kServices) services_[name] = &swarm.add_service(name, kind.networks, kind.vip);
  }

  void step() {
    for (int i = 0; i < kChangesInAStep; ++i) change();
    if (pick(10) == 0) swarm_.restart(1 + pick(kNodes));
    if (pick(4) == 0) damage();
    swarm_.apply();
    resting_.clear();
    check(1 + pick(kNodes));
  }

  // A plane that has just started reads everything, so it finds what the one before has missed.
  void step_and_compare_with_a_whole_reading() {
    for (int i = 0; i < kChangesInAStep; ++i) change();
    swarm_.apply();
    resting_.clear();
    const int node = 1 + pick(kNodes);
    swarm_.restart(node);
    swarm_.apply();
    for (const std::string& step : swarm_.last_steps(node)) ADD_FAILURE() << "missed: " << step;
  }

  // Most namespaces are not read for so small a change.
  void small_step() {
    for (int left = pick(2); left >= 0; --left) change();
    swarm_.apply();
    resting_.clear();
    for (int node = 1; node <= kNodes; ++node) check(node);
    check_names();
  }

  void finish() {
    for (const auto& [number, home] : std::map<int, Home>{homes_}) remove(number);
    swarm_.apply();
    for (int node = 1; node <= kNodes; ++node) check(node);
  }

 private:
  struct Home {
    int node = 0;
    std::string service;
  };

  int pick(int n) { return static_cast<int>(random_() % static_cast<unsigned>(n)); }

  void change() {
    const int last = 2 + pick(kTasks);  // of its addresses
    const int number = last + kNextLife * lives_[last];
    const auto known = homes_.find(number);
    if (known == homes_.end()) return resting_.contains(last) ? void() : add(number);
    if (pick(3) == 0) return remove(number);
    if (pick(3) == 0) return publish(*services_.at(known->second.service));
    swarm_.serve(number, pick(3) != 0);
  }
  void add(int number) {
    const auto service = std::next(kServices.begin(), pick(static_cast<int>(kServices.size())));
    const int node = 1 + pick(kNodes);
    homes_[number] = {node, service->first};
    swarm_.add_task(node, number, service->first);
  }
  // Its addresses come back soon, perhaps on another node and with another service.
  void remove(int number) {
    swarm_.remove_task(number);
    homes_.erase(number);
    ++lives_[number % kNextLife];
    resting_.insert(number % kNextLife);
  }
  void publish(MeshService& service) {
    if (kServices.at(service.name()).networks.front() != 0) return;
    const std::uint32_t port = (service.name() == "web" ? 8000U : 9000U) + static_cast<std::uint32_t>(pick(4));
    service.clear_ports();
    *service.add_ports() = ingress_port(port, 80, pick(2) == 0 ? PortConfig::TCP : PortConfig::UDP);
  }

  void damage() {
    const int node = 1 + pick(kNodes);
    const auto here =
        std::find_if(homes_.begin(), homes_.end(), [&](const auto& one) { return one.second.node == node; });
    const std::vector<std::pair<std::string, std::function<void()>>> breakages{
        {swarm_.overlay_netns(node, 0), [] { EXPECT_TRUE(Nft::open(kBridgeFamily)->drop()); }},
        {swarm_.overlay_netns(node, 1), [] { EXPECT_TRUE(Links::open()->remove(kOverlayVxlan)); }},
        {swarm_.overlay_netns(node, 2), [] { EXPECT_TRUE(Links::open()->remove(kOverlayBridge)); }},
        {swarm_.node_netns(node), [] { EXPECT_TRUE(Nft::open(kIpFamily)->drop()); }},
        {here == homes_.end() ? "" : swarm_.netns(here->first), [] { EXPECT_TRUE(Nft::open(kIpFamily)->drop()); }},
    };
    const auto& [where, breakage] = breakages[static_cast<std::size_t>(pick(static_cast<int>(breakages.size())))];
    if (std::filesystem::exists(where)) lab_.in(where, breakage);
  }

  bool is_on(const Home& home, int network) const {
    const auto& networks = kServices.at(home.service).networks;
    return std::find(networks.begin(), networks.end(), network) != networks.end();
  }

  void check(int node) {
    std::set<std::string> spaces;
    for (const int network : {0, 1, 2}) {
      const std::string netns = swarm_.overlay_netns(node, network);
      spaces.insert(std::filesystem::path{netns}.filename());
      check_overlay(node, network, netns);
    }
    for (const auto& [number, home] : homes_)
      if (home.node == node) spaces.insert(task_id(number).str());
    std::set<std::string> found;
    const auto folder = std::filesystem::path{swarm_.overlay_netns(node, 0)}.parent_path();
    for (const auto& file : std::filesystem::directory_iterator{folder}) found.insert(file.path().filename());
    EXPECT_EQ(found, spaces);
  }

  void check_names() {
    std::map<int, int> askers;  // by node
    std::vector<std::string> serving;
    for (const auto& [number, home] : homes_) {
      if (is_on(home, 2)) askers[home.node] = number;
      if (home.service == "db" && swarm_.task(number).serving()) serving.push_back(swarm_.address(number, 2));
    }
    for (const auto& [node, asker] : askers) {
      std::vector<std::string> answers = look_up(lab_, swarm_.netns(asker), "tasks.db");
      std::erase(answers, "NXDOMAIN");
      EXPECT_THAT(answers, testing::UnorderedElementsAreArray(serving));
    }
  }

  // Every task of the network is known, once, by where it is; nobody else.
  void check_overlay(int node, int network, const std::string& netns) {
    std::set<std::string> links{"lo", kOverlayBridge, kOverlayVxlan};
    if (network == 0) links.insert(kIngressLink);
    std::map<std::string, std::string> at;  // MAC -> node, "": here
    for (const auto& [number, home] : homes_) {
      if (!is_on(home, network)) continue;
      if (home.node == node) links.insert(task_link_name(task_id(number).str()));
      at[mac_of(*Ipv4::parse(swarm_.address(number, network)))] =
          home.node == node ? "" : swarm_.node_address(home.node);
    }
    for (int other = 1; network == 0 && other <= kNodes; ++other)
      if (other != node) at[router_mac(*Ipv4::parse(swarm_.node_address(other)))] = swarm_.node_address(other);
    lab_.in(netns, [&] {
      std::set<std::string> found;
      const auto all = Links::open()->links();
      for (const auto& [name, link] : *all) found.insert(name);
      EXPECT_EQ(found, links);
      std::map<std::string, std::string> seen;
      const auto neighbours = Routing::open()->neighbours();
      for (const auto& [key, home] : neighbours->forwards)
        EXPECT_TRUE(seen.emplace(key.second, home.none() ? "" : home.text()).second) << key.second << " is known twice";
      EXPECT_EQ(seen, at);
    });
  }

  Lab& lab_;
  SwarmLab& swarm_;
  std::mt19937 random_;
  std::map<std::string, MeshService*> services_;
  std::map<int, Home> homes_;
  std::map<int, int> lives_;  // by the end of their addresses: how many tasks have had them
  std::set<int> resting_;
};

class SwarmHistoryTest : public testing::TestWithParam<std::string> {};

TEST_P(SwarmHistoryTest, EveryKernelIsAsWantedAfterEachStepAndNothingIsLeft) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    SwarmLab swarm{lab, kNodes, GetParam()};
    SwarmHistory history{lab, swarm, 1};
    const int steps = GetParam() == "ipvs" ? 3 : 40;  // the guest that has IPVS is slow
    for (int i = 0; i < steps && !testing::Test::HasFailure(); ++i) {
      SCOPED_TRACE(fmt::format("step {}", i));
      history.step();
    }
    history.finish();
    EXPECT_EQ(swarm.objects_left(), 0U);
  });
}

TEST(SwarmHistoryWithKeptReadings, LeavesNothingForAWholeReading) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    SwarmLab swarm{lab, kNodes, "nftables", std::chrono::hours{1}};
    SwarmHistory history{lab, swarm, 2};
    for (int i = 0; i < 15 && !testing::Test::HasFailure(); ++i) history.step_and_compare_with_a_whole_reading();
    history.finish();
    EXPECT_EQ(swarm.objects_left(), 0U);
  });
}

TEST_P(SwarmHistoryTest, WithKeptReadingsIsRightAfterEachSmallChange) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    SwarmLab swarm{lab, kNodes, GetParam(), std::chrono::hours{1}};
    SwarmHistory history{lab, swarm, 3};
    const int steps = GetParam() == "ipvs" ? 40 : 100;
    for (int i = 0; i < steps && !testing::Test::HasFailure(); ++i) history.small_step();
    for (int node = 1; node <= kNodes; ++node) swarm.restart(node);
    swarm.apply();
    for (int node = 1; node <= kNodes; ++node) EXPECT_THAT(swarm.last_steps(node), testing::IsEmpty());
  });
}

TEST(SwarmHistoryWithKeptReadings, RepairsAnOverlayForANewTaskAndWhenItsReadingIsOld) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  for (const auto& kind : {std::pair{true, true}, std::pair{true, false}, std::pair{false, true}})
    in_lab([adds_task = kind.first, removes_bridge = kind.second](Lab& lab) {
      const std::chrono::seconds kept{adds_task ? 3600 : 1};
      SwarmLab swarm{lab, kNodes, "nftables", kept};
      swarm.add_network(1, "back");
      swarm.add_service("web", {1});
      swarm.add_task(1, 11, "web");
      swarm.add_task(2, 12, "web");
      swarm.apply();
      const std::string overlay = swarm.overlay_netns(1, 1);
      lab.in(overlay, [removes_bridge] {
        ASSERT_TRUE(Routing::open()->remove(*Routing::open()->neighbours()));
        ASSERT_TRUE(!removes_bridge || Links::open()->remove(kOverlayBridge));
      });
      adds_task ? swarm.add_task(1, 13, "web") : std::this_thread::sleep_for(kept);
      swarm.apply();
      lab.in(overlay, [&] { EXPECT_EQ(Routing::open()->neighbours()->forwards.size(), adds_task ? 3U : 2U); });
    });
}

TEST(SwarmHistoryWithKeptReadings, ListsTablesThatOthersHaveChanged) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    SwarmLab swarm{lab, 1, "nftables", std::chrono::hours{1}};
    swarm.add_network(1, "back");
    swarm.add_service("web", {1});
    swarm.add_task(1, 11, "web");
    swarm.apply();
    for (const std::string& netns : {swarm.netns(11), swarm.node_netns(1)})
      lab.in(netns, [] { ASSERT_EQ(std::system("nft flush chain ip skein output"), 0); });
    swarm.add_task(1, 12, "web");
    EXPECT_FALSE(swarm.problems(1).empty()) << "the task's table is listed after its edit";
    swarm.apply();
    swarm.restart(1);
    swarm.apply();
    EXPECT_TRUE(swarm.last_steps(1).empty());
  });
}

TEST(SwarmHistoryWithKeptReadings, ChangesRepairTheOtherTasksInTurn) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    constexpr int kFirst = 11;
    constexpr std::chrono::seconds kKept{1};
    SwarmLab swarm{lab, 1, "nftables", kKept};
    swarm.add_network(1, "back");
    swarm.add_service("web", {1});
    for (int task = kFirst; task < kFirst + kTasks; ++task) swarm.add_task(1, task, "web");
    swarm.apply();
    for (int task = kFirst; task < kFirst + kTasks; ++task)
      lab.in(swarm.netns(task), [] { ASSERT_EQ(std::system("ip route del default"), 0); });
    std::this_thread::sleep_for(kKept);
    int repaired = 0;
    for (int change = 0; change < 2; ++change) {
      EXPECT_LT(repaired, kTasks);
      swarm.apply();
      repaired += static_cast<int>(swarm.last_steps(1).size());
    }
    EXPECT_EQ(repaired, kTasks);
  });
}

INSTANTIATE_TEST_SUITE_P(By, SwarmHistoryTest, testing::ValuesIn(balancers()),
                         [](const auto& balancer) { return balancer.param; });

}  // namespace
}  // namespace skein::mesh
