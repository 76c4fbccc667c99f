// Many agents and their leader, on virtual time: who is there, who is not, and what becomes of the tasks.
#include <gtest/gtest.h>

#include <map>

#include "events/domain/task_state.h"
#include "tests/actors/test_agent.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

class SessionsTest : public testing::TestWithParam<std::uint64_t> {
 protected:
  void swarm(std::size_t workers, std::optional<std::uint64_t> seed = {}, std::chrono::seconds restart_grace = 5s) {
    node = std::make_unique<TestNode>(seed, restart_grace);
    node->found();
    for (std::size_t i = 1; i <= workers; ++i)
      agents.push_back(std::make_unique<TestAgent>(*node, "worker" + std::to_string(i)));
    node->actors.pass(1s);
  }
  ~SessionsTest() override {
    for (auto& agent : agents) agent->die();
    agents.clear();
  }

  std::string serve(std::uint64_t count, const std::string& constraint = "node.role==worker") {
    const std::string id = node->create("web", [&](ServiceSpec& spec) {
      replicas(spec, count);
      if (!constraint.empty()) spec.mutable_task()->mutable_placement()->add_constraints(constraint);
    });
    node->actors.pass(3s);
    return id;
  }
  std::size_t running_here() const {
    std::size_t count = node->executor.running();
    for (const auto& agent : agents) count += agent->executor.running();
    return count;
  }
  std::size_t calls() const {
    std::size_t count = node->executor.calls.size();
    for (const auto& agent : agents) count += agent->executor.calls.size();
    return count;
  }
  // Tasks that are wished to run and do, as the log has it.
  std::size_t serving() {
    std::size_t count = 0;
    for (const TaskPtr& task : node->tasks(TASK_RUNNING)) count += is_live(*task) ? 1 : 0;
    return count;
  }

  std::unique_ptr<TestNode> node;
  std::vector<std::unique_ptr<TestAgent>> agents;
};

TEST_F(SessionsTest, NodesAreReadyWithTheirFirstSessionAndAnIdleSwarmWritesNothing) {
  swarm(3);
  for (const auto& agent : agents) {
    EXPECT_EQ(node->state_of(agent->id), NodeStatus::READY);
    ASSERT_FALSE(agent->news.empty());
    EXPECT_EQ(agent->news.back().leader_id(), kNodeId);
    EXPECT_EQ(agent->news.back().managers_size(), 1);
    EXPECT_TRUE(agent->news.back().has_role());
  }
  serve(6);
  EXPECT_EQ(serving(), 6U);
  const LogIndex before = node->log.last();
  node->actors.pass(120s);
  EXPECT_EQ(node->log.last(), before);
  EXPECT_EQ(agents[0]->dials, 1);
}

TEST_F(SessionsTest, AKilledDaemonThatComesBackFindsItsContainersAndNobodyNoticed) {
  swarm(2);
  serve(6);
  const std::size_t before = calls();
  agents[0]->die();
  node->actors.pass(4s);
  agents[0]->start();
  node->actors.pass(60s);
  EXPECT_EQ(calls(), before) << "nothing made, stopped or removed";
  EXPECT_EQ(serving(), 6U);
  EXPECT_EQ(node->tasks().size(), 6U);
}

TEST_F(SessionsTest, TasksOfAKilledDaemonThatStaysAwayRunElsewhereAndItsLeftoversEndWhenItReturns) {
  swarm(2);
  serve(6);
  agents[0]->die();
  node->actors.pass(8s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::DOWN);
  EXPECT_EQ(serving(), 6U);
  EXPECT_EQ(node->tasks(TASK_RUNNING).size(), 6U + 3U) << "what the log last heard of the lost ones stays on show";
  EXPECT_EQ(agents[1]->executor.running(), 6U);
  EXPECT_EQ(agents[0]->executor.running(), 3U) << "nobody can stop them now";
  agents[0]->start();
  node->actors.pass(5s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::READY);
  EXPECT_EQ(agents[0]->executor.running(), 0U);
  EXPECT_EQ(agents[1]->executor.running(), 6U) << "nothing is moved back";
}

TEST_F(SessionsTest, AKilledDaemonMayBeAwayForAsLongAsTheOperatorSays) {
  swarm(2, {}, 60s);
  serve(6);
  agents[0]->die();
  node->actors.pass(55s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::READY);
  EXPECT_EQ(agents[1]->executor.running(), 3U);
  node->actors.pass(10s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::DOWN);
  EXPECT_EQ(agents[1]->executor.running(), 6U);
}

TEST_F(SessionsTest, ASilentNodeIsDownAfterThreeHeartbeatsAndReadyWhenItIsBack) {
  swarm(2);
  serve(4);
  agents[0]->cut();
  node->actors.pass(10s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::READY);
  node->actors.pass(8s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::DOWN);
  EXPECT_EQ(agents[1]->executor.running(), 4U);
  EXPECT_EQ(agents[0]->executor.running(), 2U) << "an agent carries on without a manager";
  agents[0]->mend();
  node->actors.pass(15s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::READY);
  EXPECT_EQ(agents[0]->executor.running(), 0U);
}

TEST_F(SessionsTest, AShorterHeartbeatPeriodCountsAtOnce) {
  swarm(2);
  const auto heartbeat = [&](std::chrono::nanoseconds period) {
    node->update_cluster([&](ClusterSpec& spec) { spec.set_dispatcher_heartbeat_ns(period.count()); });
  };
  heartbeat(60s);
  node->actors.pass(180s);
  heartbeat(1s);
  const LogIndex before = node->log.last();
  node->actors.pass(10s);
  EXPECT_EQ(node->log.last(), before) << "nobody is down for having beaten as slowly as it was told";
  agents[0]->cut();
  node->actors.pass(2s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::READY);
  node->actors.pass(3s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::DOWN);
  EXPECT_EQ(node->state_of("worker2"), NodeStatus::READY);
}

TEST_F(SessionsTest, WhatANodeSaysOfAnothersTaskIsNotWrittenDown) {
  swarm(2);
  serve(1, "node.id==worker2");
  ASSERT_EQ(serving(), 1U);
  TaskReport lie;
  lie.set_task_id(node->tasks().front()->id());
  *lie.mutable_status() = node->tasks().front()->status();
  lie.mutable_status()->set_state(TASK_FAILED);
  const auto say = [&](const TestAgent& agent) {
    node->actors.notify(agent.session, Reports{std::make_shared<const std::vector<TaskReport>>(1, lie)});
    node->actors.pass(1s);
  };
  const LogIndex before = node->log.last();
  say(*agents[0]);
  EXPECT_EQ(node->log.last(), before);
  EXPECT_EQ(serving(), 1U);
  say(*agents[1]);
  EXPECT_EQ(node->tasks(TASK_FAILED).size(), 1U) << "its own node is believed";
}

TEST_F(SessionsTest, AChangeOfLeaderMovesNothing) {
  swarm(5);
  serve(300);
  ASSERT_EQ(serving(), 300U);
  const std::size_t before = calls();
  const LogIndex last = node->log.last();
  node->lose_lead();
  node->actors.pass(3s);
  node->regain_lead();
  node->actors.pass(60s);
  EXPECT_EQ(calls(), before);
  EXPECT_EQ(serving(), 300U);
  EXPECT_EQ(node->tasks().size(), 300U);
  EXPECT_EQ(node->log.last().value(), last.value() + 1) << "the new term's first record, and nothing said again";
}

TEST_F(SessionsTest, WhoeverDoesNotFindTheNewLeaderIsDownAfterAWhile) {
  swarm(2);
  serve(4);
  agents[0]->cut();
  node->lose_lead();
  node->regain_lead();
  node->actors.pass(28s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::READY);
  node->actors.pass(5s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::DOWN);
  EXPECT_EQ(agents[1]->executor.running(), 4U);
}

TEST_F(SessionsTest, WhatEndedWithoutALeaderIsReportedToTheNext) {
  swarm(1);
  serve(2);
  node->lose_lead();
  agents[0]->executor.exit(agents[0]->executor.containers.begin()->first, 3);
  node->actors.pass(5s);
  node->regain_lead();
  node->actors.pass(6s);
  EXPECT_EQ(node->tasks(TASK_FAILED).size(), 1U);
  node->actors.pass(10s);
  EXPECT_EQ(serving(), 2U);
}

TEST_F(SessionsTest, ARemovedNodeStopsItsTasksAtOnceAndIsRefusedFromThenOn) {
  swarm(2);
  serve(4);
  Command remove;
  remove.mutable_remove_node()->set_node_id("worker1");
  remove.mutable_remove_node()->set_force(true);
  EXPECT_EQ(node->done(remove).code(), 0U);
  node->actors.pass(3s);
  EXPECT_TRUE(agents[0]->executor.containers.empty());
  EXPECT_TRUE(agents[0]->news.back().removed());
  EXPECT_EQ(agents[1]->executor.running(), 4U);
  for (const TaskPtr& task : node->tasks()) {
    if (task->node_id() == "worker1") {
      EXPECT_EQ(task->status().state(), TASK_ORPHANED);
    }
  }
  agents[0]->news.clear();
  agents[0]->die();
  agents[0]->start();
  node->actors.pass(3s);
  ASSERT_FALSE(agents[0]->news.empty());
  EXPECT_TRUE(agents[0]->news.back().removed());
}

TEST_F(SessionsTest, ALeavingNodeIsDownWithoutAnyGrace) {
  swarm(2);
  serve(4);
  node->actors.notify(agents[0]->session, LeaveSwarm{});
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::DOWN);
  node->actors.pass(1s);
  EXPECT_EQ(agents[1]->executor.running(), 4U);
}

TEST_F(SessionsTest, TasksOfANodeThatIsDownForADayAreGivenUpAndStopBeforeTheirSuccessors) {
  swarm(1);
  node->update(serve(0), [](ServiceSpec& spec) {
    replicas(spec, 1);
    Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
    mount.set_type(Mount::VOLUME);
    mount.set_source("data");
    mount.set_target("/data");
  });
  node->actors.pass(3s);
  agents[0]->die();
  node->actors.pass(10s);
  EXPECT_TRUE(node->tasks(TASK_ORPHANED).empty());
  node->actors.pass(23h, 1s);
  EXPECT_TRUE(node->tasks(TASK_ORPHANED).empty());
  node->actors.pass(1h, 1s);
  ASSERT_EQ(node->tasks(TASK_ORPHANED).size(), 1U);

  FakeExecutor& executor = agents[0]->executor;
  const std::string orphan = node->tasks(TASK_ORPHANED).front()->id();
  executor.calls.clear();
  executor.waits = true;
  agents[0]->start();
  node->actors.pass(10s);
  EXPECT_EQ(executor.calls, std::vector{"stop " + orphan});
  executor.waits = false;
  executor.answer_all();
  node->actors.pass(10s);
  EXPECT_FALSE(executor.containers.at(orphan).running);
  EXPECT_EQ(serving(), 1U);
}

TEST_F(SessionsTest, TheDayCountsOnAcrossAChangeOfLeader) {
  swarm(2);
  serve(2);
  agents[0]->die();
  node->actors.pass(10s);
  ASSERT_EQ(node->state_of("worker1"), NodeStatus::DOWN);
  node->actors.pass(12h, 1s);
  node->lose_lead();
  node->actors.pass(1h, 1s);
  node->regain_lead();
  node->actors.pass(10h, 1s);
  EXPECT_TRUE(node->tasks(TASK_ORPHANED).empty());
  node->actors.pass(1h, 1s);
  EXPECT_EQ(node->tasks(TASK_ORPHANED).size(), 1U);
}

TEST_F(SessionsTest, WhatAFullDiskRefusedIsReportedAgain) {
  swarm(1);
  const std::string id = serve(2);
  node->log.fail_next_append(FaultyLog::Fault::disk_full);
  agents[0]->executor.exit(agents[0]->executor.containers.begin()->first, 3);
  node->actors.pass(100ms);
  node->actors.pass(10s);
  EXPECT_EQ(node->tasks(TASK_FAILED).size(), 1U);
  EXPECT_EQ(serving(), 2U);
}

TEST_F(SessionsTest, AReportOutlastsADiskThatStaysFull) {
  swarm(2);
  serve(3);
  static SeededRng always{1};
  node->log.set_odds(always, {.disk_full = 1'000'000});
  for (const auto& agent : agents) {  // the first report waits in the log's queue, the second is refused
    agent->executor.exit(agent->executor.containers.begin()->first, 3);
    node->actors.pass(2s);
  }
  node->actors.pass(30s);
  node->log.set_odds(always, {});
  node->actors.pass(20s);
  EXPECT_EQ(node->tasks(TASK_FAILED).size(), 2U);
  EXPECT_EQ(serving(), 3U);
}

TEST_F(SessionsTest, ANewSessionEndsTheOneBefore) {
  swarm(1);
  serve(2);
  FakeExecutor executor;
  agents[0]->cut();
  agents[0]->mend();
  agents[0]->die();  // its end is not heard
  agents[0]->start();
  node->actors.pass(60s);
  EXPECT_EQ(node->state_of("worker1"), NodeStatus::READY);
  EXPECT_EQ(agents[0]->executor.running(), 2U);
  EXPECT_EQ(node->tasks().size(), 2U);
}

// ---- logs of tasks on other nodes ----------------------------------------------------------------------------------

class LogsTest : public SessionsTest {
 protected:
  std::shared_ptr<LogLineQueue> read(const SessionActor& session, const std::string& node_id,
                                     const std::string& order) {
    ReadLogs read{{}, std::make_shared<LogLineQueue>()};
    read.order.set_id(order);
    read.order.set_node_id(node_id);
    node->actors.notify(session, read);
    return read.inbox;
  }
  void credit(const std::string& order, std::uint32_t messages) {
    GiveLogCredit given;
    given.credit.set_order_id(order);
    given.credit.set_messages(messages);
    node->actors.notify(node->session, given);
  }
  std::string next(LogLineQueue& inbox) {
    node->actors.run();
    const auto lines = inbox.take(0ms);
    if (!lines) return "nothing";
    return lines->lines().empty() ? lines->error() : lines->lines(0).text();
  }
};

TEST_F(LogsTest, LinesComeFromTheNodeThatHasThemUntilTheirEnd) {
  swarm(2);
  const auto inbox = read(node->session, "worker2", "a");
  ASSERT_EQ(agents[1]->logs.orders.size(), 1U);
  EXPECT_TRUE(agents[0]->logs.orders.empty());
  agents[1]->logs.write("one");
  EXPECT_EQ(next(*inbox), "one");
  credit("a", 1);
  EXPECT_EQ(agents[1]->logs.credits, std::vector<std::uint32_t>{1});
  agents[1]->logs.write("two", true);
  EXPECT_EQ(next(*inbox), "two");
  agents[1]->logs.write("more");
  EXPECT_EQ(next(*inbox), "nothing");
}

TEST_F(LogsTest, AnOrderEndsWithItsReaderAndWithTheNode) {
  swarm(2);
  const auto left = read(node->session, "worker1", "a");
  credit("a", 0);
  EXPECT_EQ(agents[0]->logs.credits, std::vector<std::uint32_t>{0});
  const auto cut_off = read(node->session, "worker1", "b");
  agents[0]->die();
  EXPECT_EQ(next(*cut_off), "node worker1 is not available");
  EXPECT_EQ(next(*read(node->session, "worker1", "c")), "node worker1 is not available");
  EXPECT_EQ(next(*read(node->session, "nobody", "d")), "node nobody is not available");
  const auto lost = read(node->session, "worker2", "e");
  node->lose_lead();
  EXPECT_EQ(next(*lost), "the leader has changed");
  EXPECT_GT(agents[1]->logs.ends, 0);
}

TEST_F(LogsTest, OnlyManagersMayAsk) {
  swarm(2);
  EXPECT_EQ(next(*read(agents[0]->session, "worker2", "a")), "only managers may read logs");
  EXPECT_TRUE(agents[1]->logs.orders.empty());
}

// Agents die, come back and are cut off, the lead changes, all at random; healed, the swarm is as it is wished to be.
TEST_P(SessionsTest, AnyTroubleHeals) {
  const std::uint64_t seed = GetParam();
  SCOPED_TRACE("seed " + std::to_string(seed));
  swarm(4, seed);
  serve(12);
  SeededRng rng{seed};
  std::map<TestAgent*, bool> dead;
  for (int step = 0; step < 25; ++step) {
    TestAgent& agent = *agents[rng.below(agents.size())];
    switch (rng.below(5)) {
      case 0:
        if (!std::exchange(dead[&agent], true)) agent.die();
        break;
      case 1:
        if (std::exchange(dead[&agent], false)) agent.start();
        break;
      case 2:
        agent.cut();
        break;
      case 3:
        agent.mend();
        break;
      default:
        node->lose_lead();
        node->actors.pass(std::chrono::milliseconds{rng.below(3000)});
        node->regain_lead();
    }
    node->actors.pass(std::chrono::milliseconds{rng.below(8000)});
  }
  for (const auto& agent : agents) {
    agent->mend();
    if (dead[agent.get()]) agent->start();
  }
  node->actors.pass(60s);
  for (const auto& agent : agents) EXPECT_EQ(node->state_of(agent->id), NodeStatus::READY) << agent->id;
  EXPECT_EQ(serving(), 12U);
  EXPECT_EQ(running_here(), 12U);
}
INSTANTIATE_TEST_SUITE_P(Seeds, SessionsTest, testing::Range<std::uint64_t>(1, 16));

}  // namespace
}  // namespace skein::test
