// The problems of services whose nodes go down.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/actors/plan/problem_watch_fixture.h"

namespace skein::plan {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

TEST_F(ProblemWatchTest, ATaskOnANodeThatIsDownDoesNotRun) {
  const auto set_node = [this](NodeStatus::State state) {
    event("node").mutable_node_status_changed()->mutable_status()->set_state(state);
    commit();
    if (state == NodeStatus::DOWN) watch.mark_delayed();  // as when a user asks
    pass(1);
  };
  event("node").mutable_node_joined()->mutable_description()->set_hostname("node4");
  create();
  add_task();
  assign("node");
  observe(TASK_RUNNING);
  set_node(NodeStatus::READY);
  set_node(NodeStatus::DOWN);
  ASSERT_THAT(present(), ElementsAre("node-down", "service-replicas"));
  const Problem problem = watch.book().present().back();
  EXPECT_EQ(problem.what() + ": " + problem.why(), "0 of 1 tasks run: node node4 is down");
  EXPECT_EQ(problem.severity(), Problem::CRITICAL);
  set_node(NodeStatus::READY);
  EXPECT_THAT(present(), IsEmpty());

  set_node(NodeStatus::DOWN);
  keeps_history = true;
  add_task(TASK_READY);
  pass(30);
  EXPECT_THAT(present(), ElementsAre("node-down", "service-replicas")) << "its replacement is held back";
}

class FailoverProblemsTest : public ProblemWatchTest {
 protected:
  FailoverProblemsTest() {
    event("node").mutable_node_joined();
    event("other").mutable_node_joined();
    create();
    add_task();
    assign("node");
    observe(TASK_RUNNING);
    pass(60);
    looks = 0;
    fail("node");
  }
  void fail(const std::string& node_id) {
    event(node_id).mutable_node_status_changed()->mutable_status()->set_state(NodeStatus::DOWN);
    commit();
  }
};

TEST_F(FailoverProblemsTest, ServicesAreReadOnceAfterTheFailover) {
  keeps_history = true;
  add_task();
  assign("other");
  observe(TASK_RUNNING);
  pass(19);
  EXPECT_EQ(looks, 0U);
  pass(100);
  EXPECT_EQ(looks, 1U);
  EXPECT_THAT(logged, ElementsAre("+node-down"));
  EXPECT_EQ(watch.next_look_ns(now_ns), 0);
}

TEST_F(FailoverProblemsTest, ATaskThatIsNotReplacedIsLoggedThirtySecondsAfterItsNodeWentDown) {
  EXPECT_EQ(watch.next_look_ns(now_ns), now_ns + 20 * kSecondNs);
  pass(15);
  fail("other");  // this must not postpone the look
  pass(14);
  EXPECT_THAT(logged, IsEmpty());
  pass(2);
  EXPECT_THAT(logged, UnorderedElementsAre("+node-down", "+service-replicas"));
}

TEST_F(FailoverProblemsTest, ANodeThatReturnsForAMomentEndsNoProblem) {
  pass(40);
  event("node").mutable_node_status_changed()->mutable_status()->set_state(NodeStatus::READY);
  commit();
  pass(5);
  EXPECT_THAT(present(), IsEmpty());
  fail("node");
  pass(100);
  EXPECT_THAT(logged, UnorderedElementsAre("+node-down", "+service-replicas"));
}

TEST_F(ProblemWatchTest, AGlobalServiceMissesATaskOnlyOnANodeThatCouldRunIt) {
  const auto problems_with = [this](NodeStatus::State state, NodeSpec::Availability availability) {
    event("node").mutable_node_status_changed()->mutable_status()->set_state(state);
    event("node").mutable_node_spec_changed()->mutable_spec()->set_availability(availability);
    commit();
    if (state == NodeStatus::DOWN) watch.mark_delayed();
    pass(1);
    return present();
  };
  event("node").mutable_node_joined();
  ServiceSpec spec;
  spec.mutable_global();
  spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::NONE);
  create(spec);
  add_task();
  assign("node");
  observe(TASK_FAILED, "task: non-zero exit (3)");
  EXPECT_THAT(problems_with(NodeStatus::READY, NodeSpec::ACTIVE), ElementsAre("service-given-up"));
  EXPECT_THAT(problems_with(NodeStatus::READY, NodeSpec::DRAIN), IsEmpty());
  EXPECT_THAT(problems_with(NodeStatus::READY, NodeSpec::ACTIVE), ElementsAre("service-given-up"));
  EXPECT_THAT(problems_with(NodeStatus::READY, NodeSpec::PAUSE), IsEmpty());
  EXPECT_THAT(problems_with(NodeStatus::DOWN, NodeSpec::ACTIVE), ElementsAre("node-down"));
}

TEST_F(ProblemWatchTest, AReplacementWithoutANodeIsAProblemSinceTheOldNodeWentDown) {
  event("node").mutable_node_joined();
  create();
  add_task();
  assign("node");
  observe(TASK_RUNNING);
  event("node").mutable_node_status_changed()->mutable_status()->set_state(NodeStatus::DOWN);
  commit();
  const std::int64_t down_ns = now_ns;
  pass(14);
  keeps_history = true;
  add_task();
  observe(TASK_PENDING, "no suitable node");
  pass(1);
  EXPECT_THAT(present(), ElementsAre("node-down", "service-unplaceable")) << "the service must not look healthy";
  pass(17);
  ASSERT_THAT(present(), ElementsAre("node-down", "service-unplaceable"));
  EXPECT_EQ(watch.book().present().back().since_ns(), down_ns);
  EXPECT_THAT(logged, ElementsAre("+node-down", "+service-unplaceable"));
}

}  // namespace
}  // namespace skein::plan
