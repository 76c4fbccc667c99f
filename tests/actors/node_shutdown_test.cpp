// A node that announces its shutdown, on virtual time, with all actors: what the log says, and when its task moves.
#include <gtest/gtest.h>

#include <algorithm>

#include "events/domain/node_shutdown.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

struct NodeShutdownTest : testing::TestWithParam<std::uint64_t> {
  NodeShutdownTest() {
    swarm.found(3);
    swarm.join(swarm.add(), WORKER);
    swarm.pass(5s);
  }

  // Replicas with a grace period of a minute, which run on `host` and may run anywhere.
  void run_task_on(TestHost& host, std::uint64_t replicas = 1) {
    set_others(host, NodeSpec::PAUSE);
    create("db", replicas);
    swarm.pass_until("the task runs", [&] { return host.executor.running() == replicas; });
    set_others(host, NodeSpec::ACTIVE);
    swarm.pass(2s);
  }
  void create(const std::string& name, std::uint64_t replicas, const std::string& constraint = {}) {
    Command command = create_service(name);
    ServiceSpec& spec = *command.mutable_create_service()->mutable_spec();
    spec.mutable_replicated()->set_replicas(replicas);
    spec.mutable_task()->mutable_container()->set_stop_grace_ns(60 * kSecondNs);
    if (!constraint.empty()) spec.mutable_task()->mutable_placement()->add_constraints(constraint);
    ASSERT_EQ(swarm.done(*swarm.leader(), command).code(), 0U);
  }
  void set_others(const TestHost& host, NodeSpec::Availability availability) {
    for (const auto& other : swarm.hosts())
      if (other.get() != &host) swarm.update(other->id(), [&](NodeSpec& spec) { spec.set_availability(availability); });
  }
  NodeStatus status_of(const TestHost& host) {
    NodeStatus status;
    swarm.leader()->read([&](const View& view) { status = view.node(host.id())->status(); });
    return status;
  }
  bool runs_elsewhere(const TestHost& host) {
    return std::ranges::any_of(
        swarm.hosts(), [&](const auto& other) { return other.get() != &host && other->executor.running() > 0; });
  }
  void shut_down(TestHost& host) {
    host.announce_shutdown();
    swarm.pass(2s);
    host.kill();
  }
  void expect_replacement_after_grace(TestHost& host) {
    run_task_on(host);
    shut_down(host);
    swarm.pass(60s);
    EXPECT_EQ(status_of(host).state(), NodeStatus::DOWN);
    EXPECT_EQ(status_of(host).message(), node::kNodeWasShuttingDown);
    EXPECT_FALSE(runs_elsewhere(host));
    swarm.pass_until(
        "the task is replaced", [&] { return runs_elsewhere(host); }, 25s);
  }

  TestSwarm swarm{{.seed = GetParam()}};
  TestHost& worker() { return swarm.host(4); }
};

TEST_P(NodeShutdownTest, TheNodeGetsNoNewTasksUntilItIsBack) {
  worker().announce_shutdown();
  swarm.pass(200ms);
  EXPECT_EQ(status_of(worker()).state(), NodeStatus::DISCONNECTED);
  EXPECT_EQ(status_of(worker()).message(), node::kNodeShutsDown);
  create("late", 1, "node.id==" + worker().id());
  swarm.pass(2s);
  EXPECT_EQ(worker().executor.running(), 0U);
  worker().kill();
  worker().start(TestHost::Start::joins);
  swarm.pass_until("it runs the task", [&] { return worker().executor.running() == 1; });
  EXPECT_EQ(status_of(worker()).message(), "");
}

TEST_P(NodeShutdownTest, ATaskIsNotReplacedDuringItsGracePeriod) { expect_replacement_after_grace(worker()); }

TEST_P(NodeShutdownTest, TheNextLeaderWaitsForTheTasksOfTheLastOne) { expect_replacement_after_grace(*swarm.leader()); }

TEST_P(NodeShutdownTest, ReplicasDoNotWaitForTheirGracePeriod) {
  run_task_on(worker(), 2);
  shut_down(worker());
  swarm.pass_until(
      "the tasks are replaced", [&] { return runs_elsewhere(worker()); }, 20s);
}

TEST_P(NodeShutdownTest, NoTaskWaitsForAMachineThatIsOff) {
  run_task_on(worker());
  shut_down(worker());
  swarm.net.cut_off(worker().id());
  swarm.pass_until(
      "the task is replaced", [&] { return runs_elsewhere(worker()); }, 25s);
  EXPECT_EQ(status_of(worker()).message(), node::kNodeHasShutDown);
}

TEST_P(NodeShutdownTest, NoTaskWaitsIfThePowerFailsDuringTheNotice) {
  run_task_on(worker());
  worker().announce_shutdown();
  swarm.pass(500ms);
  swarm.net.cut_off(worker().id());
  swarm.pass_until(
      "the task is replaced", [&] { return runs_elsewhere(worker()); }, 25s);
}

TEST_P(NodeShutdownTest, ANewLeaderDoesNotBeginTheWaitAgain) {
  run_task_on(worker());
  shut_down(worker());
  swarm.pass(50s);
  swarm.leader()->kill();
  swarm.pass_until(
      "the task is replaced", [&] { return runs_elsewhere(worker()); }, 35s);
}

TEST_P(NodeShutdownTest, TheNodeCannotBeRemovedWithoutForce) {
  shut_down(worker());
  Command remove;
  remove.mutable_remove_node()->set_node_id(worker().id());
  EXPECT_EQ(swarm.done(*swarm.leader(), remove).text(), "node " + worker().id() + " is not down and can't be removed");
}

TEST_P(NodeShutdownTest, AMachineThatAnswersAgainIsStillShuttingDown) {
  run_task_on(worker());
  shut_down(worker());
  swarm.net.cut_off(worker().id());
  swarm.pass(1100ms);
  swarm.net.mend();
  swarm.pass(2s);
  EXPECT_EQ(status_of(worker()).state(), NodeStatus::DISCONNECTED);
  EXPECT_EQ(status_of(worker()).message(), node::kNodeShutsDown);
}

INSTANTIATE_TEST_SUITE_P(Seeds, NodeShutdownTest, testing::Range<std::uint64_t>(1, 4));

}  // namespace
}  // namespace skein::test
