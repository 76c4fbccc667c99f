// A leader some of whose actors get no turn for a long time, while its workers are healthy.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "tests/actors/test_agent.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

struct BusyLeaderTest : testing::TestWithParam<const char*> {
  BusyLeaderTest() {
    node.found();
    worker = std::make_unique<TestAgent>(node, "worker1");
    node.create("web", [](ServiceSpec& spec) {
      replicas(spec, 2);
      spec.mutable_task()->mutable_placement()->add_constraints("node.id==worker1");
    });
    node.actors.pass(10s);  // the node's actor becomes passive
    worker->dials = 0;
  }

  void hold_for_two_minutes() {
    node.actors.hold({GetParam()});
    node.actors.pass(2min);
    node.actors.hold({});
    node.actors.pass(20s);
  }

  bool was_down() const {
    const auto is_down = [](const Event& event) {
      return event.node_status_changed().status().state() == NodeStatus::DOWN;
    };
    const auto records = node.log.read(LogIndex{1}, {});
    CHECK(records && records->size() == node.log.last().value());
    return std::ranges::any_of(*records,
                               [&](const RecordPtr& each) { return std::ranges::any_of(each->events(), is_down); });
  }

  TestNode node;
  std::unique_ptr<TestAgent> worker;
};

TEST_P(BusyLeaderTest, KeepsASession) {
  hold_for_two_minutes();
  EXPECT_EQ(worker->dials, 0);
  EXPECT_FALSE(was_down());
}

TEST_P(BusyLeaderTest, KeepsARequestForASession) {
  worker->die();
  node.actors.run();
  node.actors.hold({GetParam()});
  worker->start();
  hold_for_two_minutes();
  EXPECT_EQ(worker->dials, 1);
  EXPECT_FALSE(was_down());
  EXPECT_EQ(node.tasks(TASK_RUNNING).size(), 2U);
}

TEST_P(BusyLeaderTest, NoticesALostWorkerAfterwards) {
  worker->cut();
  hold_for_two_minutes();
  EXPECT_TRUE(was_down());
}

INSTANTIATE_TEST_SUITE_P(Actors, BusyLeaderTest, testing::Values("leadership", "node", "view"),
                         [](const auto& one) { return std::string{one.param}; });

using StuckLeaderTest = BusyLeaderTest;

// The other managers elect another leader then.
TEST_F(StuckLeaderTest, IsLeftIfItsRaftGetsNoTurnEither) {
  node.actors.hold({"leadership", "log"});
  node.actors.pass(21s);
  node.actors.hold({});
  EXPECT_GT(worker->dials, 0);
}

}  // namespace
}  // namespace skein::test
