// When the leader tells its nodes of changes of networks, and how long it waits for them.
#include <gtest/gtest.h>

#include <algorithm>
#include <caf/send.hpp>
#include <deque>
#include <set>

#include "tests/actors/test_agent.h"
#include "tests/actors/test_node.h"

namespace skein::test {
namespace {

// The workers confirm a round only when a test tells them to.
class NetworkRoundsTest : public testing::Test {
 protected:
  using Counts = std::vector<int>;
  using Texts = std::set<std::string>;

  NetworkRoundsTest() { node.found(); }

  void join(std::size_t workers) {
    while (agents.size() < workers) agents.emplace_back(node, "worker" + std::to_string(agents.size()));
    wait_for_all_rounds();
  }
  void wait_for_all_rounds() {
    node.actors.pass(std::chrono::seconds{8});
    agents.front().sent.clear();
  }
  void publish_three_with(std::size_t workers) {
    join(workers);
    for (const char* name : {"a", "b", "c"})
      node.create(name, [](ServiceSpec& spec) {
        replicas(spec, 0);
        spec.mutable_endpoint()->add_ports()->set_target_port(80);
      });
  }
  std::string run_web_on_the_first_of(std::size_t workers) {
    join(workers);
    std::string web = node.create("web", [](ServiceSpec& spec) {
      spec.mutable_task()->mutable_placement()->add_constraints("node.id==worker0");
      spec.mutable_endpoint()->add_ports()->set_target_port(80);
    });
    wait_for_all_rounds();
    return web;
  }
  // The number of services in each message about networks that a worker has got, after so much more time.
  Counts services_after(int milliseconds) {
    node.actors.pass(std::chrono::milliseconds{milliseconds});
    Counts counts;
    for (const auto& message : agents.front().sent) {
      if (!message->has_networks()) continue;
      counts.push_back(message->networks().services_size());
      index = message->networks().index();
    }
    return counts;
  }

  TestNode node;
  std::deque<TestAgent> agents;
  std::uint64_t index = 0;  // of the last such message
};

TEST_F(NetworkRoundsTest, FewNodesGetEachChangeAtOnce) {
  publish_three_with(2);
  EXPECT_EQ(services_after(0), (Counts{1, 1, 1}));
}

TEST_F(NetworkRoundsTest, ChangesForManyNodesGatherUntilHalfOfThemHaveConfirmed) {
  publish_three_with(12);
  EXPECT_EQ(services_after(100), Counts{1}) << "the first change does not wait";
  for (std::size_t at = 0; at < 6; ++at) caf::anon_send(agents[at].session, MeshIsTrue{index});
  EXPECT_EQ(services_after(20), (Counts{1, 2}));
}

TEST_F(NetworkRoundsTest, NodesThatDoNotConfirmDelayChangesForHalfASecond) {
  publish_three_with(12);
  EXPECT_EQ(services_after(450), Counts{1});
  EXPECT_EQ(services_after(150), (Counts{1, 2}));
}

TEST_F(NetworkRoundsTest, QuickChangesOfTasksGatherEvenIfAllNodesConfirmAtOnce) {
  const std::string web = run_web_on_the_first_of(100);
  for (std::uint64_t step = 1; step <= 40; ++step) {
    ASSERT_EQ(node.update(web, [step](ServiceSpec& spec) { replicas(spec, 10 * step); }).code(), 0);
    services_after(10);
    for (const TestAgent& agent : agents) caf::anon_send(agent.session, MeshIsTrue{index});
  }
  EXPECT_EQ(services_after(0).size(), 1U);
  for (int step = 0; step < 10; ++step) {
    services_after(100);
    for (const TestAgent& agent : agents) caf::anon_send(agent.session, MeshIsTrue{index});
  }
  EXPECT_EQ(node.tasks(TASK_RUNNING).size(), 400U);
}

TEST_F(NetworkRoundsTest, OnlyTasksWithNetworksWaitForTheNextRound) {
  publish_three_with(12);
  node.create("plain", [](ServiceSpec& spec) { spec.mutable_global(); });
  const auto assigned_after = [this](int milliseconds) {
    services_after(milliseconds);
    Texts names;
    for (const auto& message : agents.front().sent)
      for (const AssignedTask& task : message->assignments().update()) names.insert(task.service_name());
    return names;
  };
  EXPECT_EQ(assigned_after(150), Texts{"plain"});
  node.create("web", [](ServiceSpec& spec) {
    spec.mutable_global();
    spec.mutable_endpoint()->add_ports()->set_target_port(80);
  });
  EXPECT_EQ(assigned_after(150), Texts{"plain"});
  EXPECT_EQ(assigned_after(300), (Texts{"plain", "web"}));
}

TEST_F(NetworkRoundsTest, HundredsOfNodesThatDoNotConfirmDelayChangesForLonger) {
  publish_three_with(400);
  EXPECT_EQ(services_after(1900), Counts{1});
  EXPECT_EQ(services_after(200), (Counts{1, 2}));
}

TEST_F(NetworkRoundsTest, ANodeThatIsDownShortensALongPause) {
  publish_three_with(400);
  caf::anon_send(agents.back().session, LeaveSwarm{});
  EXPECT_EQ(services_after(1400), Counts{1});
  EXPECT_EQ(services_after(200), (Counts{1, 2}));
}

TEST_F(NetworkRoundsTest, ANodeThatWasDownBeforeDoesNotShortenAPause) {
  join(401);
  caf::anon_send(agents.back().session, LeaveSwarm{});
  publish_three_with(401);
  node.update_node("worker400", [](NodeSpec& spec) { spec.set_availability(NodeSpec::DRAIN); });
  EXPECT_EQ(services_after(1900), Counts{1});
  EXPECT_EQ(services_after(200), (Counts{1, 2}));
}

TEST_F(NetworkRoundsTest, ATaskThatFailsShortensALongPause) {
  run_web_on_the_first_of(400);
  publish_three_with(400);
  agents.front().executor.exit(node.tasks(TASK_RUNNING).at(0)->id(), 1);
  EXPECT_EQ(services_after(1400), Counts{1});
  EXPECT_EQ(services_after(200), (Counts{1, 2}));
}

TEST_F(NetworkRoundsTest, NodesHaveTwoSecondsFromTheirMessageBeforeATaskStops) {
  const std::string web = run_web_on_the_first_of(300);
  ASSERT_EQ(node.tasks(TASK_RUNNING).size(), 1U);
  publish_three_with(300);  // begins a pause
  ASSERT_EQ(node.update(web, [](ServiceSpec& spec) { replicas(spec, 0); }).code(), 0);
  const auto milliseconds_until = [this](const auto& is_awaited) {
    int passed = 0;
    for (; passed < 10'000 && std::ranges::none_of(agents.front().sent, is_awaited); passed += 50) services_after(50);
    return passed;
  };
  EXPECT_NEAR(milliseconds_until([](const auto& sent) { return !sent->networks().tasks().empty(); }), 1500, 100);
  const int lease = milliseconds_until([](const auto& sent) { return !sent->assignments().update().empty(); });
  EXPECT_GE(lease, 1950);
  EXPECT_LE(lease, 2550);
}

TEST_F(NetworkRoundsTest, JoinsGatherEvenIfAllNodesConfirmAtOnce) {
  publish_three_with(20);
  services_after(2000);
  agents.front().sent.clear();
  for (int number = 0; number < 40; ++number) {
    node.join("late" + std::to_string(number));
    services_after(5);
    for (const TestAgent& agent : agents) caf::anon_send(agent.session, MeshIsTrue{index});
  }
  EXPECT_LE(services_after(1000).size(), 3U) << "messages: one in 105 ms";
  Texts addressed;
  for (const auto& message : agents.front().sent)
    for (const MeshNode& each : message->networks().nodes())
      if (!each.ingress_address().empty()) addressed.insert(each.id());
  EXPECT_EQ(addressed.size(), 40U);
}

}  // namespace
}  // namespace skein::test
