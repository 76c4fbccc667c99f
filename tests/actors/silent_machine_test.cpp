// Machines without power or cable, on virtual time, with all actors: how soon the log says so.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

NodeStatus::State state_at(TestHost& host, const std::string& id) {
  NodeStatus::State state = NodeStatus::UNKNOWN;
  host.read([&](const View& view) { state = view.node(id)->status().state(); });
  return state;
}

struct SilentMachineTest : testing::TestWithParam<std::uint64_t> {
  SilentMachineTest() {
    swarm.found(3);
    swarm.join(swarm.add(), WORKER);
    swarm.join(swarm.add(), WORKER);
    swarm.pass(5s);
  }
  milliseconds until(const std::string& id, NodeStatus::State state) {
    const auto say_so = [&] {
      return std::ranges::any_of(swarm.hosts(), [&](const auto& host) {
        return host->id() != id && host->manages() && state_at(*host, id) == state;
      });
    };
    return swarm.pass_until("its state is " + NodeStatus::State_Name(state), say_so, 30s);
  }
  TestSwarm swarm{{.seed = GetParam()}};
};

TEST_P(SilentMachineTest, IsDisconnectedWithinASecondAndDownWithinTwo) {
  const std::string lost = swarm.host(4).id();
  swarm.net.cut_off(lost);
  const milliseconds silent = until(lost, NodeStatus::DISCONNECTED);
  EXPECT_LE(silent, 1100ms);
  EXPECT_LE(silent + until(lost, NodeStatus::DOWN), 2100ms);
  EXPECT_EQ(state_at(*swarm.leader(), swarm.host(5).id()), NodeStatus::READY);
  swarm.net.mend();
  until(lost, NodeStatus::READY);
}

TEST_P(SilentMachineTest, IsReadyAgainWhenItsCableIsBackSoon) {
  const std::string lost = swarm.host(4).id();
  swarm.net.cut_off(lost);
  until(lost, NodeStatus::DISCONNECTED);
  swarm.net.mend();
  EXPECT_LE(until(lost, NodeStatus::READY), 500ms);
}

TEST_P(SilentMachineTest, IsNoneWhoseDaemonWasKilled) {
  const std::string killed = swarm.host(4).id();
  swarm.host(4).kill();
  swarm.pass(4s);
  EXPECT_EQ(state_at(*swarm.leader(), killed), NodeStatus::READY) << "it has five seconds to come back";
  swarm.host(4).start(TestHost::Start::joins);
  swarm.pass(10s);
  EXPECT_EQ(state_at(*swarm.leader(), killed), NodeStatus::READY);
}

TEST_P(SilentMachineTest, IsTheSameToTheNextLeaderIfItWasTheLastOnes) {
  const std::string lost = swarm.leader()->id();
  swarm.net.cut_off(lost);
  swarm.pass_until("another leads", [&] { return swarm.leader() != nullptr && swarm.leader()->id() != lost; });
  const milliseconds silent = until(lost, NodeStatus::DISCONNECTED);
  EXPECT_LE(silent, 700ms);
  EXPECT_LE(silent + until(lost, NodeStatus::DOWN), 1800ms);
  swarm.net.mend();
  until(lost, NodeStatus::READY);
}

TEST_P(SilentMachineTest, IsFoundByTheNextLeaderIfItFailsTogetherWithTheLastOne) {
  const std::string lost = swarm.host(4).id();
  swarm.net.cut_off(lost);
  swarm.leader()->kill();
  const milliseconds silent = until(lost, NodeStatus::DISCONNECTED);
  EXPECT_LE(silent, 1500ms);
  EXPECT_LE(silent + until(lost, NodeStatus::DOWN), 2500ms);
  EXPECT_EQ(state_at(*swarm.leader(), swarm.host(5).id()), NodeStatus::READY);
}

TEST_P(SilentMachineTest, IsFoundIfItFailsBeforeItsFirstSessionWithALeader) {
  const std::string lost = swarm.host(4).id();
  swarm.host(4).kill();
  swarm.leader()->kill();
  swarm.pass(5s);
  EXPECT_EQ(state_at(*swarm.leader(), lost), NodeStatus::READY) << "its machine answers";
  swarm.net.cut_off(lost);
  EXPECT_LE(until(lost, NodeStatus::DOWN), 2100ms);
}

TEST_P(SilentMachineTest, IsNoneWhoseLinkHasBecomeSlow) {
  const std::string slow = swarm.host(4).id();
  swarm.net.slow_down(slow, 750ms);
  for (milliseconds passed{0}; passed < 30s; passed += 50ms) {
    swarm.pass(50ms);
    const NodeStatus::State state = state_at(*swarm.leader(), slow);
    ASSERT_NE(state, NodeStatus::DOWN) << passed.count();
    ASSERT_TRUE(passed < 3s || state == NodeStatus::READY) << passed.count();
  }
  swarm.net.cut_off(slow);
  EXPECT_LE(until(slow, NodeStatus::DOWN), 17s) << "by missed heartbeats at the latest";
}

TEST_P(SilentMachineTest, IsNoneThatReachesOnlyFollowers) {
  const std::string worker = swarm.host(4).id();
  const std::string leader = swarm.leader()->id();
  swarm.net.cut_link(worker, leader);
  swarm.net.cut_link(leader, worker);
  for (milliseconds passed{0}; passed < 60s; passed += 100ms) {
    swarm.pass(100ms);
    ASSERT_EQ(state_at(*swarm.leader(), worker), NodeStatus::READY) << passed.count();
  }
  Command command = create_service("web");
  command.mutable_create_service()->mutable_spec()->mutable_replicated()->set_replicas(1);
  command.mutable_create_service()->mutable_spec()->mutable_task()->mutable_placement()->add_constraints("node.id==" +
                                                                                                         worker);
  EXPECT_EQ(swarm.done(*swarm.leader(), command).code(), 0U);
  swarm.pass_until("it runs a new task", [&] { return swarm.host(4).executor.running() > 0; });
  EXPECT_EQ(swarm.leader()->id(), leader);
}
INSTANTIATE_TEST_SUITE_P(Seeds, SilentMachineTest, testing::Range<std::uint64_t>(1, 6));

TEST(ForceNewClusterTest, OtherNodesAreUnknownUntilTheyAreHeardOf) {
  TestSwarm swarm;
  swarm.found(3);
  swarm.join(swarm.add(), WORKER);
  swarm.pass(5s);
  for (const auto& host : swarm.hosts()) host->kill();
  TestHost& one = swarm.host(1);
  one.start(TestHost::Start::goes_on_alone);
  swarm.pass_until("it leads", [&] { return one.peers()->leader == one.id(); });
  swarm.pass(1s);
  EXPECT_EQ(state_at(one, one.id()), NodeStatus::READY);
  for (std::size_t i = 2; i <= 4; ++i) EXPECT_EQ(state_at(one, swarm.host(i).id()), NodeStatus::UNKNOWN) << i;
  swarm.host(4).start(TestHost::Start::joins);
  swarm.pass_until("the worker is heard of", [&] { return state_at(one, swarm.host(4).id()) == NodeStatus::READY; });
  EXPECT_EQ(state_at(one, swarm.host(2).id()), NodeStatus::UNKNOWN);
}

}  // namespace
}  // namespace skein::test
