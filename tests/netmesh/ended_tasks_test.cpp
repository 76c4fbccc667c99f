// What a task leaves behind when it ends: its address may be another's before its sandbox is gone. Over a FakeKernel.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "netmesh/plan/names.h"
#include "netmesh/plan/plan.h"
#include "tests/netmesh/fake_kernel.h"
#include "tests/netmesh/network_steps.h"

namespace skein::mesh {
namespace {

using testing::IsEmpty;

constexpr char kNetwork[] = "back";
const std::string kRoom = overlay_space(kNetwork);  // NOLINT(cert-err58-cpp)

TaskNetwork on_back(const std::string& address) {
  TaskNetwork network;
  network.set_network_id(kNetwork);
  network.add_addresses(address + "/28");
  return network;
}

// Node "here" at 10.9.1.1, "there" at 10.9.1.2.
class EndedTasksTest : public testing::Test {
 protected:
  EndedTasksTest() {
    wanted.node_id = "here";
    for (const auto& [id, address] : {std::pair{"here", "10.9.1.1"}, std::pair{"there", "10.9.1.2"}}) {
      MeshNode& node = *state.add_nodes();
      node.set_id(id);
      node.set_addr(address);
    }
    Network& network = *state.add_networks();
    network.set_id(kNetwork);
    network.mutable_spec()->set_name(kNetwork);
    network.set_vni(4097);
    network.add_ipam()->set_subnet("10.77.0.0/28");
  }

  // The log gives it the address.
  void log_has(const std::string& task, const std::string& node, const std::string& address) {
    MeshTask& one = *state.add_tasks();
    one.set_id(task);
    one.set_node_id(node);
    one.set_serving(true);
    *one.add_networks() = on_back(address);
  }
  void log_has_no_tasks() { state.clear_tasks(); }

  // A runner asks for its sandbox here.
  void want(const std::string& task, const std::string& address, std::uint64_t since = 0) {
    WantedSandbox& sandbox = wanted.sandboxes.emplace_back();
    sandbox.task = TaskId{task};
    sandbox.serving = true;
    sandbox.since = since;
    sandbox.networks.push_back(on_back(address));
  }

  // Carries out what is planned. A second plan must be empty, or the node would work, and complain, for ever.
  Plan apply() {
    state.set_index(state.index() + 1);
    wanted.state = NetworkSteps{}.next(state);
    Plan first = plan_now();
    for (const Step& step : first.steps) kernel.carry_out(step);
    std::vector<std::string> left;
    for (const Step& step : plan_now().steps) left.push_back(text(step));
    EXPECT_THAT(left, IsEmpty());
    return first;
  }
  Plan plan_now() const {
    return plan(wanted, NetworkIndex{wanted}, *Subnet::parse("172.18.0.0/16"), Balancer::nftables,
                const_cast<FakeKernel&>(kernel).seen());
  }

  // Where the kernel sends frames for the address: the name of a link, or the address of a node.
  std::string way_to(const std::string& address) {
    std::string found;
    for (const auto& [key, node] : kernel.seen().spaces.at(kRoom).neighbours.forwards)
      if (key.second == mac_of(*Ipv4::parse(address))) found += node.none() ? key.first : node.text();
    return found;
  }

  NetworkState state;
  WantedNetwork wanted;
  FakeKernel kernel;
};

TEST_F(EndedTasksTest, AnAddressThatWentToATaskElsewhereLeadsThere) {
  log_has("old", "here", "10.77.0.3");
  want("old", "10.77.0.3");
  apply();
  EXPECT_EQ(way_to("10.77.0.3"), task_link_name("old"));
  log_has_no_tasks();
  log_has("new", "there", "10.77.0.3");
  const Plan planned = apply();
  EXPECT_EQ(way_to("10.77.0.3"), "10.9.1.2");
  EXPECT_THAT(planned.missing.at("old"), testing::ElementsAre(kNetwork));
}

TEST_F(EndedTasksTest, AnAddressThatTheLogGaveBackLeadsNowhereBeforeTheIndexIsConfirmed) {
  log_has("old", "here", "10.77.0.3");
  want("old", "10.77.0.3");
  apply();
  log_has_no_tasks();
  apply();
  EXPECT_EQ(way_to("10.77.0.3"), "");
  EXPECT_FALSE(kernel.seen().spaces.at(kRoom).links.contains(task_link_name("old")));
}

TEST_F(EndedTasksTest, ADeadAndALiveTaskOfOneNodeDoNotFightForAnAddress) {
  log_has("new", "here", "10.77.0.3");
  want("old", "10.77.0.3");
  want("new", "10.77.0.3");
  apply();
  EXPECT_EQ(way_to("10.77.0.3"), task_link_name("new"));
}

TEST_F(EndedTasksTest, ATaskThatIsNewerThanTheStateHasItsAddress) {
  state.set_index(5);
  want("new", "10.77.0.3", 9);
  apply();
  EXPECT_EQ(way_to("10.77.0.3"), task_link_name("new"));
  state.set_index(9);
  apply();
  EXPECT_EQ(way_to("10.77.0.3"), "") << "the state knows record 9, and gives it nothing";
}

TEST_F(EndedTasksTest, AStateThatGivesAnAddressTwiceSaysSoAndSettles) {
  log_has("a", "there", "10.77.0.3");
  log_has("b", "here", "10.77.0.3");
  want("b", "10.77.0.3");
  const Plan planned = apply();
  EXPECT_EQ(way_to("10.77.0.3"), "10.9.1.2");
  EXPECT_THAT(planned.problems, testing::Contains("network back: task b has the address 10.77.0.3 of task a"));
}

// The machine lost its processes, not its kernel: only what a living task owns stays.
TEST_F(EndedTasksTest, WhatNoLivingTaskOwnsIsSwept) {
  for (int i = 2; i < 8; ++i) {
    log_has(fmt::format("t{}", i), "here", fmt::format("10.77.0.{}", i));
    want(fmt::format("t{}", i), fmt::format("10.77.0.{}", i));
  }
  apply();
  const std::vector<WantedSandbox> before = std::exchange(wanted.sandboxes, {});
  wanted.sandboxes.push_back(before.front());
  apply();
  const auto& spaces = kernel.seen().spaces;
  EXPECT_EQ(spaces.size(), 3U) << "the node, the network, one task";
  EXPECT_EQ(spaces.at(kNodeSpace).links.size(), 2U) << "the bridge and one leg";
  EXPECT_EQ(kernel.seen().memory.allocations.size(), 1U);
  EXPECT_EQ(way_to("10.77.0.3"), "");
}

// A wrong sysctl of one task must not keep the addresses of all others from being given again.
TEST(UndoneSteps, OnlyThoseThatLeadSomewhereKeepTheIndexBack) {
  EXPECT_FALSE(leave_old_ways({}));
  EXPECT_FALSE(leave_old_ways({SetSysctl{"t1", "net.core.somaxconn", "x"}}));
  EXPECT_FALSE(leave_old_ways({MakeSpace{"t1"}, EditRules{"t1", kIpFamily, {}}}));
  EXPECT_TRUE(leave_old_ways({EditRules{"t1", kIpFamily, {}}}));
  EXPECT_TRUE(leave_old_ways({MakeSpace{"t2"}, RemoveLink{kRoom, "skt1"}}));
}

}  // namespace
}  // namespace skein::mesh
