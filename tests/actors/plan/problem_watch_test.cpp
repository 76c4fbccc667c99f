// Which problems are found and logged, told by example over a small View in virtual time.
#include "actors/plan/problem/problem_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "events/domain/reasons.h"
#include "events/proto/history.pb.h"
#include "tests/actors/plan/problem_watch_fixture.h"
#include "tests/support/parsed_delta.h"

namespace skein::plan {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST_F(ProblemWatchTest, ASlowStartIsAProblemOnlyAfterFiveMinutes) {
  create();
  add_task();
  observe(TASK_PREPARING);
  pass(290);
  EXPECT_THAT(present(), IsEmpty());
  pass(60);
  observe(TASK_RUNNING);
  pass(20);
  EXPECT_THAT(logged, ElementsAre("+service-replicas", "-service-replicas"));
}

TEST_F(ProblemWatchTest, AWaitForAServiceThatCannotComeUpIsAProblemAfterHalfAMinute) {
  create();
  for (const std::string cause : {"", ", which does not exist", ", which cannot start before this service"}) {
    add_task();
    observe(TASK_PENDING, "waits for service db" + cause);
    pass(25);
    EXPECT_THAT(present(), IsEmpty()) << cause;
    pass(10);
    EXPECT_EQ(present().size(), cause.empty() ? 0U : 1U) << cause;
  }
}

TEST_F(ProblemWatchTest, AnExitWithZeroIsAProblemOfAServiceWithPorts) {
  ServiceSpec spec;
  spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::ON_FAILURE);
  spec.mutable_endpoint()->add_ports();
  create(spec);
  add_task();
  observe(TASK_COMPLETE);
  pass(1);
  EXPECT_THAT(present(), ElementsAre("service-given-up"));
}

TEST_F(ProblemWatchTest, AnExitWithZeroIsNoProblemOfAServiceThatMayRunOnce) {
  ServiceSpec spec;
  spec.mutable_task()->mutable_restart()->set_condition(RestartPolicy::ON_FAILURE);
  create(spec);
  add_task();
  observe(TASK_COMPLETE);
  pass(60);
  EXPECT_THAT(present(), IsEmpty());
}

TEST_F(ProblemWatchTest, AProblemThatTakesThePlaceOfAnotherBeginsBeforeThatEnds) {
  create();
  add_task();
  observe(TASK_FAILED, "task: non-zero exit (3)");
  add_task();
  pass(40);
  ASSERT_THAT(logged, ElementsAre("+service-replicas"));
  crash_after(1);
  crash_after(1);
  pass(20);
  EXPECT_THAT(logged, ElementsAre("+service-replicas", "+service-crash-loop", "-service-replicas"));
}

TEST_F(ProblemWatchTest, AServiceThatRunsIsNotLookedAtAgain) {
  create();
  add_task();
  observe(TASK_RUNNING);
  pass(1000);
  EXPECT_EQ(looks, 1U);
  EXPECT_EQ(watch.next_look_ns(now_ns), 0);
  EXPECT_EQ(watch.book().next_due_ns(), 0);
}

TEST_F(ProblemWatchTest, ALongRolloutIsRarelyReadAndItsProblemsAreStillFoundInTime) {
  create();
  for (int step = 0; step < 100; ++step) {
    add_task();
    pass(1);
    observe(TASK_RUNNING);
    pass(1);
  }
  EXPECT_EQ(looks, 2U);
  add_task();
  pass(299);
  EXPECT_THAT(present(), IsEmpty());
  pass(2);
  EXPECT_THAT(present(), ElementsAre("service-replicas"));
  observe(TASK_RUNNING);
  pass(1);
  EXPECT_THAT(present(), IsEmpty());
  observe(TASK_FAILED, "task: non-zero exit (3)");
  pass(1);
  EXPECT_THAT(present(), ElementsAre("service-replicas"));
}

TEST_F(ProblemWatchTest, OneFailureIsShownButNotLogged) {
  create();
  add_task();
  crash_after(100);
  EXPECT_THAT(present(), ElementsAre("service-replicas"));
  observe(TASK_RUNNING);
  pass(100);
  EXPECT_THAT(present(), IsEmpty());
  EXPECT_THAT(logged, IsEmpty());
}

TEST_F(ProblemWatchTest, ASlowCrashLoopWithoutHistoryIsOneProblem) {
  create();
  add_task();
  for (int n = 0; n < 20; ++n) crash_after(120);
  EXPECT_THAT(logged, ElementsAre("+service-crash-loop"));
  observe(TASK_RUNNING);
  pass(300);
  EXPECT_THAT(logged, ElementsAre("+service-crash-loop", "-service-crash-loop"));
  EXPECT_THAT(view.problems(), IsEmpty());
}

TEST_F(ProblemWatchTest, ANewLeaderRepeatsNothingAndEndsWhatIsOver) {
  create();
  add_task();
  observe(TASK_PENDING, "no suitable node (insufficient resources on 1 node)");
  pass(60);
  change_leader();
  pass(60);
  EXPECT_THAT(logged, ElementsAre("+service-unplaceable"));
  const StateDelta whole = parsed_delta(view.whole_state());
  EXPECT_EQ(View::from_deltas({&whole, 1}).problems().size(), 1);
  observe(TASK_RUNNING);
  change_leader();
  pass(20);
  EXPECT_THAT(logged, ElementsAre("+service-unplaceable", "-service-unplaceable"));
}

TEST_F(ProblemWatchTest, ANewLeaderKnowsALoopOfExitsWithZero) {
  const auto exit_again_and_again = [this] {
    for (int run = 0; run < 5; ++run) {
      add_task();
      observe(TASK_RUNNING);
      pass(20);
      observe(TASK_COMPLETE);
    }
  };
  keeps_history = true;
  create();
  exit_again_and_again();
  ASSERT_THAT(logged, ElementsAre("+service-crash-loop"));
  change_leader();
  exit_again_and_again();
  EXPECT_THAT(logged, ElementsAre("+service-crash-loop"));
}

TEST_F(ProblemWatchTest, LeadersThatChangeOftenStillLogAProblem) {
  create();
  add_task();
  observe(TASK_PENDING, "no suitable node (insufficient resources on 1 node)");
  for (int leader = 0; leader < 3; ++leader) {
    EXPECT_THAT(logged, IsEmpty());
    change_leader();
    pass(12);
  }
  EXPECT_THAT(logged, ElementsAre("+service-unplaceable"));
}

TEST_F(ProblemWatchTest, PowerCutsAreNoCrashLoop) {
  create();
  add_task();
  for (int cut = 0; cut < 6; ++cut) {
    observe(TASK_RUNNING);
    pass(120);
    observe(TASK_FAILED, "task: non-zero exit (137)", 137);
    add_task();
  }
  EXPECT_THAT(logged, IsEmpty());
}

TEST_F(ProblemWatchTest, AFailedRunIsAProblemUntilALaterOneIsComplete) {
  ServiceSpec job;
  job.mutable_replicated_job()->set_total_completions(1);
  job.mutable_task()->mutable_restart()->set_condition(RestartPolicy::NONE);
  create(job);
  add_task();
  observe(TASK_FAILED, "task: non-zero exit (1)");
  pass(60);
  event("web").mutable_service_job_due();
  commit();
  add_task();
  observe(TASK_RUNNING);
  pass(600);
  EXPECT_THAT(logged, ElementsAre("+job-failed"));
  observe(TASK_COMPLETE);
  pass(20);
  EXPECT_THAT(logged, ElementsAre("+job-failed", "-job-failed"));
}

TEST_F(ProblemWatchTest, TheLogHasABoundedNumberOfOpenProblems) {
  std::vector<Problem> many;
  many.reserve(kLoggedProblemsMax + 5);
  for (std::size_t n = 0; n < kLoggedProblemsMax + 5; ++n)
    many.push_back(new_problem("volume-problem", {"volume", std::to_string(n), "v"}, "", ""));
  watch.set_surveyed(many, now_ns);
  pass(60);
  EXPECT_EQ(view.problems().size(), int{kLoggedProblemsMax});
  EXPECT_EQ(present().size(), many.size());
  EXPECT_EQ(watch.book().next_due_ns(), 0);
}

TEST_F(ProblemWatchTest, ManyTasksTakeSeveralReads) {
  for (const char* id : {"a", "b", "c"}) {
    ServiceSpec& spec = *event(id).mutable_service_created()->mutable_spec();
    spec.set_name(id);
    spec.mutable_replicated()->set_replicas(kProblemTasksPerRead / 2);
    commit();
    for (std::size_t slot = 1; slot <= kProblemTasksPerRead / 2; ++slot) {
      TaskCreated& created = *event(id + std::to_string(slot)).mutable_task_created();
      created.set_service_id(id);
      created.set_spec_version(view.service(id)->spec_version());
      created.set_slot(slot);
      created.set_desired(TASK_RUNNING);
      created.set_state(TASK_PENDING);
    }
    commit();
  }
  now_ns += 600 * kSecondNs;
  pass(1);
  EXPECT_EQ(reads, 2U);
  EXPECT_THAT(present(), ElementsAre("service-replicas", "service-replicas", "service-replicas"));
}

TEST(TokenProblemsTest, ALongLivedTokenIsAProblemInItsLastTwoWeeks) {
  constexpr std::int64_t kDay_ns = 86'400 * kSecondNs;
  Snapshot state;
  state.mutable_cluster()->set_id("cluster");
  for (const auto& [name, days] : {std::pair{"bob", 30}, std::pair{"forever", 0}, std::pair{"prometheus", 90}}) {
    AccessToken& token = *state.add_access_tokens();
    token.set_name(name);
    token.set_expires_at_ns(days * kDay_ns);
  }
  const View view = View::from_snapshot(state);
  const auto expiring = [&](int day) {
    std::string names;
    for (const Problem& each : find_surveyed_problems(view, {}, WallTime{day * kDay_ns}))
      if (each.code() == "token-expiring") names += each.detail();
    return names;
  };
  EXPECT_EQ(expiring(29), "");
  EXPECT_EQ(expiring(75), "");
  EXPECT_EQ(expiring(77), "prometheus");
  EXPECT_EQ(expiring(91), "");
}

TEST(NodeProblemsTest, ACauseThatIsCutEndsWithAMark) {
  const auto shown = [](const std::string& why) { return new_problem("node-down", {"node", "a", "a"}, "", why).why(); };
  EXPECT_EQ(shown(std::string(500, 'x')), std::string(500, 'x'));
  EXPECT_EQ(shown(std::string(501, 'x')), std::string(497, 'x') + "…");
  EXPECT_EQ(shown(std::string(496, 'x') + "äöü"), std::string(496, 'x') + "…");
}

TEST(NodeProblemsTest, WarningsOfTheLeaderAreProblemsAndUnknownReportsAreNot) {
  Node node;
  node.mutable_status()->set_state(NodeStatus::READY);
  *node.mutable_status()->add_warnings() = node_warning(NodeWarning::CLOCK_AHEAD, "two minutes");
  *node.mutable_status()->add_warnings() = node_warning(NodeWarning::SHARED_IDENTITY, "a copy");
  ProblemList reported;
  reported.add_problems()->set_code("node-down");
  const std::vector<Problem> found = find_node_problems(node, reported);
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].code(), "node-clock");
  EXPECT_EQ(found[0].why(), "two minutes");
  EXPECT_EQ(found[1].code(), "node-identity");
}

TEST_F(ProblemWatchTest, SettledServicesLengthenThePauseLessThanOthers) {
  const auto pause_ns = [this](const std::string& id) {
    std::vector<MarkedService> marked{{id, false, nullptr, std::nullopt}};
    return pause_after_reading_ns(read_services(view, marked, watch.down_nodes()));
  };
  create();
  add_task();
  EXPECT_EQ(pause_ns("web"), 200'000);
  observe(TASK_RUNNING);
  EXPECT_EQ(pause_ns("web"), 50'000);
  EXPECT_EQ(pause_ns("gone"), 0);
}

}  // namespace
}  // namespace skein::plan
