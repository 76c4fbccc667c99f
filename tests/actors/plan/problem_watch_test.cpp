// Which problems are found and logged, told by example over a small View in virtual time.
#include "actors/plan/problem/problem_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "events/proto/history.pb.h"
#include "tests/support/parsed_delta.h"

namespace skein::plan {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ProblemWatchTest : public testing::Test {
 protected:
  void create(ServiceSpec spec = {}) {
    spec.set_name("web");
    if (spec.mode_case() == ServiceSpec::MODE_NOT_SET) spec.mutable_replicated()->set_replicas(1);
    *event("web").mutable_service_created()->mutable_spec() = std::move(spec);
    commit();
  }
  // Replaces the last task.
  void add_task(TaskState desired = TASK_RUNNING) {
    const std::string before = task_;
    task_ = "task" + std::to_string(view.index().value());
    TaskCreated& created = *event(task_).mutable_task_created();
    const ServicePtr service = view.service("web");
    created.set_service_id("web");
    created.set_spec_version(service->spec_version());
    created.set_slot(1);
    created.set_desired(service->spec().has_replicated_job() ? TASK_COMPLETE : desired);
    created.set_state(TASK_PENDING);
    created.set_job_iteration(service->job_status().iteration());
    created.set_replaces(before);
    if (!before.empty() && keeps_history) event(before).mutable_task_desired_state_set()->set_desired(TASK_SHUTDOWN);
    if (!before.empty() && !keeps_history) event(before).mutable_task_reaped();
    commit();
  }
  void observe(TaskState state, const std::string& error = {}, int exit_code = 0) {
    TaskStatus& status = *event(task_).mutable_task_observed()->mutable_status();
    status.set_state(state);
    status.set_error(error);
    status.set_exit_code(exit_code);
    status.set_at_ns(now_ns);
    commit();
  }
  void assign(const std::string& node_id) {
    event(task_).mutable_task_assigned()->set_node_id(node_id);
    commit();
  }
  void crash_after(int seconds) {
    observe(TASK_RUNNING);
    pass(seconds);
    observe(TASK_FAILED, "task: non-zero exit (3)");
    add_task();
    pass(5);
  }
  // As the actor does.
  void pass(int seconds) {
    for (; seconds > 0; --seconds) {
      now_ns += kSecondNs;
      std::vector<MarkedService> marked = watch.take_marked(now_ns);
      looks += marked.size();
      for (; !marked.empty(); ++reads) watch.judge(read_services(view, marked, watch.down_nodes()), now_ns);
      for (Event& due : watch.book().due(now_ns)) {
        logged.push_back(due.has_problem_began() ? "+" + due.problem_began().problem().code()
                                                 : "-" + due.problem_ended().problem().code());
        *record_.add_events() = std::move(due);
      }
      if (!record_.events().empty()) commit();
    }
  }
  std::vector<std::string> present() const {
    std::vector<std::string> codes;
    for (const Problem& problem : watch.book().present()) codes.push_back(problem.code());
    return codes;
  }
  void change_leader() {
    view = View::from_snapshot(view.to_snapshot());
    watch = ProblemWatch{view.problems(), now_ns};
    watch.follow(Change{Aggregate::service, "web", false, view.service("web")}, now_ns);
    std::vector<TaskPtr> tasks = view.tasks();
    std::ranges::sort(tasks, {}, [](const TaskPtr& task) { return task->created_at_ns(); });
    for (const TaskPtr& task : tasks) watch.follow(Change{Aggregate::task, task->id(), false, task}, now_ns);
  }
  Event& event(const std::string& id) {
    Event& added = *record_.add_events();
    added.set_id(id);
    return added;
  }
  void commit() {
    record_.set_index(view.index().value() + 1);
    record_.set_term(1);
    record_.set_at_ns(++now_ns);
    for (const Change& change : view.apply(record_)) watch.follow(change, now_ns);
    for (const Event& each : record_.events()) watch.follow(each, now_ns);
    record_.Clear();
  }

  std::int64_t now_ns = 1000 * kSecondNs;
  View view;
  ProblemWatch watch{{}, now_ns};
  std::vector<std::string> logged;
  std::size_t looks = 0, reads = 0;
  bool keeps_history = false;

 private:
  Record record_;
  std::string task_;
};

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
  EXPECT_EQ(View::from_deltas({&whole, 1}).problems().size(), 1U);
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

TEST_F(ProblemWatchTest, ATaskOnANodeThatIsDownDoesNotRun) {
  const auto set_node = [this](NodeStatus::State state) {
    event("node").mutable_node_status_changed()->mutable_status()->set_state(state);
    commit();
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

TEST_F(ProblemWatchTest, AGlobalServiceMissesATaskOnlyOnANodeThatCouldRunIt) {
  const auto problems_with = [this](NodeStatus::State state, NodeSpec::Availability availability) {
    event("node").mutable_node_status_changed()->mutable_status()->set_state(state);
    event("node").mutable_node_spec_changed()->mutable_spec()->set_availability(availability);
    commit();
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
  pass(18);
  ASSERT_THAT(present(), ElementsAre("node-down", "service-unplaceable"));
  EXPECT_EQ(watch.book().present().back().since_ns(), down_ns);
  EXPECT_THAT(logged, ElementsAre("+node-down", "+service-unplaceable"));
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
  EXPECT_EQ(view.problems().size(), kLoggedProblemsMax);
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

TEST(NodeProblemsTest, ACauseThatIsCutEndsWithAMark) {
  const auto shown = [](const std::string& why) { return new_problem("node-down", {"node", "a", "a"}, "", why).why(); };
  EXPECT_EQ(shown(std::string(500, 'x')), std::string(500, 'x'));
  EXPECT_EQ(shown(std::string(501, 'x')), std::string(497, 'x') + "…");
  EXPECT_EQ(shown(std::string(496, 'x') + "äöü"), std::string(496, 'x') + "…");
}

TEST(NodeProblemsTest, WarningsOfTheLeaderAreProblemsAndUnknownReportsAreNot) {
  Node node;
  node.mutable_status()->set_state(NodeStatus::READY);
  node.mutable_status()->set_message(
      "the clock of this node is 2m0s ahead; two machines use the identity of this node");
  ProblemList reported;
  reported.add_problems()->set_code("node-down");
  const std::vector<Problem> found = find_node_problems(node, reported);
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].code(), "node-clock");
  EXPECT_EQ(found[0].why(), "the clock of this node is 2m0s ahead");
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
