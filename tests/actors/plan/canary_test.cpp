// Canaries: the domain's decisions and the planner, with simulated tasks and requests.
#include "events/domain/canary.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <functional>
#include <iostream>
#include <set>
#include <string>

#include "actors/plan/service/canary_verdict.h"
#include "events/domain/spec/canary_labels.h"
#include "tests/actors/plan/canary_world.h"

namespace skein::plan {
namespace {

using testing::HasSubstr;
using testing::MatchesRegex;

CanaryFigures counted(std::uint64_t failed, std::uint64_t requests, std::uint64_t old_failed, std::uint64_t old) {
  CanaryFigures figures;
  figures.set_failed(failed);
  figures.set_requests(requests);
  figures.set_old_failed(old_failed);
  figures.set_old_requests(old);
  return figures;
}

void pass_seconds(CanaryWorld& world, int seconds, std::uint64_t requests) {
  for (int i = 0; i < seconds; ++i) world.second(requests);
}

std::string shown(const CanaryWorld& world) { return canary::status_for_clients(*world.service()).message(); }

// The expected values are exact sums of binomial coefficients.
TEST(CanaryVerdicts, FishersTestGivesTheExactChance) {
  EXPECT_NEAR(fisher_chance(counted(3, 4, 1, 4)), 17.0 / 70, 1e-12);
  EXPECT_NEAR(fisher_chance(counted(1, 4, 3, 4)), 69.0 / 70, 1e-12);
  EXPECT_NEAR(fisher_chance(counted(11, 14, 1, 10)), 0.001379728, 1e-9);
  EXPECT_NEAR(fisher_chance(counted(0, 0, 0, 0)), 1, 1e-12);
  EXPECT_NEAR(fisher_chance(counted(5, 5, 0, 0)), 1, 1e-12);
  EXPECT_NEAR(fisher_chance(counted(500'000'000, 1'000'000'000, 500'000'000, 1'000'000'000)), 0.5, 1e-3);
}

TEST(CanaryVerdicts, TheLimitAndChanceBothCount) {
  EXPECT_EQ(judge_requests(counted(19, 40, 0, 361), 0.01), CanaryVerdict::worse);
  EXPECT_EQ(judge_requests(counted(19, 40, 170, 361), 0.01), CanaryVerdict::too_few) << "a fault of both";
  EXPECT_EQ(judge_requests(counted(500, 100'000, 0, 900'000), 0.01), CanaryVerdict::good) << "within the limit";
  EXPECT_EQ(judge_requests(counted(3, 3, 0, 27), 0.01), CanaryVerdict::doubtful);
  EXPECT_EQ(judge_requests(counted(400, 400, 0, 0), 0.01), CanaryVerdict::doubtful) << "nothing to compare with";
  EXPECT_EQ(judge_requests(counted(0, 299, 0, 2700), 0.01), CanaryVerdict::too_few);
  EXPECT_EQ(judge_requests(counted(0, 300, 0, 2700), 0.01), CanaryVerdict::good);
}

TEST(CanaryVerdicts, AVersionThatFailsLikeTheOldOneOrIsSlowDoesNotPass) {
  EXPECT_EQ(why_broken(counted(726, 726, 700, 700), counted(726, 726, 0, 0), 0.01),
            "726 of 726 requests failed, 700 of 700 on the old tasks, 0 of 0 before the update");
  EXPECT_NE(why_broken(counted(70, 700, 70, 700), counted(70, 700, 1, 5000), 0.01), "");
  EXPECT_EQ(why_broken(counted(70, 700, 70, 700), counted(70, 700, 500, 5000), 0.01), "") << "as usual";
  const CanaryFigures figures = counted(0, 100, 0, 1000);
  EXPECT_EQ(why_slow(figures, {100 * 400.0, 1000 * 20.0}, 3), "the new tasks answer in 400 ms, the old ones in 20 ms");
  EXPECT_EQ(why_slow(figures, {100 * 400.0, 1000 * 200.0}, 3), "");
  EXPECT_EQ(why_slow(figures, {100 * 50.0, 1000 * 1.0}, 3), "") << "nobody notices";
  EXPECT_EQ(why_slow(figures, {100 * 400.0, 1000 * 20.0}, 0), "");
}

TEST(CanaryRollouts, OneFailureInFiveIsRolledBackBeforeFivePercentOfTenMinutes) {
  for (const std::uint64_t rate : {3U, 20U, 500U}) {
    std::uint64_t most = 0;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      CanaryWorld world{"10%:2m,50%:5m", 4, seed};
      world.failure_chance["v2"] = 0.2;
      world.deploy("v2");
      for (int second = 0; second < 600 && world.canary().active(); ++second) world.second(rate);
      ASSERT_EQ(world.canary().phase(), Canary::FAILED) << rate << " " << seed;
      ASSERT_EQ(world.count_running("v1"), 4U);
      ASSERT_EQ(world.count_running("v2"), 0U);
      ASSERT_EQ(canary::status_for_clients(*world.service()).state(), UpdateStatus::ROLLBACK_PAUSED);
      ASSERT_THAT(shown(world),
                  MatchesRegex("rolled back: [0-9]+ of [0-9]+ requests failed, 0 of [0-9]+ on the old tasks"));
      most = std::max(most, world.served["v2"]);
    }
    std::cout << "at " << rate << " requests a second it got at most " << most << " of " << rate * 600 << "\n";
    if (rate >= 20) {
      EXPECT_LT(most, rate * 600 / 20);
    }
  }
}

TEST(CanaryRollouts, EqualVersionsGiveNoFalseVerdictInAThousand) {
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    CanaryWorld world{"10%:1m,50%:1m", 2, seed};
    const double chance = std::array{0.001, 0.01, 0.05, 0.2, 0.5}.at(seed % 5);
    const std::uint64_t rate = std::array{1U, 10U, 50U}.at(seed % 3);
    world.deploy("v2");
    for (int second = 0; second < 50'000 && world.canary().active(); ++second) {
      const bool is_outage = seed % 4 == 0 && second >= 70 && second < 90;  // of something that both versions need
      world.failure_chance["v1"] = world.failure_chance["v2"] = is_outage ? 1 : chance;
      world.second(rate);
    }
    ASSERT_EQ(world.canary().phase(), Canary::PASSED) << seed << ": " << shown(world);
    ASSERT_EQ(world.count_running("v2"), 2U);
  }
}

TEST(CanaryRollouts, StepsAddTasksAndTheUpdateFollows) {
  CanaryWorld world{"10%:5s,50%:5s", 4};
  world.deploy("v2");
  EXPECT_EQ(world.canary().percent(), 0U) << "until its tasks run";
  world.rest();
  EXPECT_EQ(shown(world), "canary: step 1 of 2: new tasks get 10% of the requests for 5s");
  EXPECT_EQ(world.count_running("v2"), 1U);
  pass_seconds(world, 5, 1000);
  EXPECT_EQ(world.canary().percent(), 50U);
  EXPECT_EQ(world.count_running("v2"), 2U);
  EXPECT_EQ(world.count_running("v1"), 4U);
  pass_seconds(world, 11, 1000);
  EXPECT_THAT(shown(world), MatchesRegex("update completed; canary passed: 0 of 2[0-9]{3} requests failed, .*"));
  EXPECT_EQ(world.count_running("v2"), 4U);
  EXPECT_EQ(world.tasks.size(), 8U) << "the canary's tasks stay";
}

TEST(CanaryRollouts, TooLittleTrafficIsSaid) {
  CanaryWorld world{"10%:5s", 2};
  world.deploy("v2");
  pass_seconds(world, 7, 0);
  EXPECT_THAT(shown(world), HasSubstr("canary passed: too little traffic to judge (300 requests are needed): 0 of 0"));
  world.set_label("skein.canary.low-traffic", "wait");
  world.deploy("v3");
  pass_seconds(world, 60, 1);
  EXPECT_THAT(shown(world), HasSubstr("step 1 of 1 waits for more requests"));
  pass_seconds(world, 4, 1000);
  EXPECT_EQ(world.canary().phase(), Canary::PASSED);
}

TEST(CanaryRollouts, AFewRequestsThatAllFailDoNotPass) {
  CanaryWorld world{"10%:5s", 2};
  world.failure_chance["v2"] = 1;
  world.deploy("v2");
  while (world.served["v2"] < 3) world.second(1), world.now_ns -= kSecond_ns;
  pass_seconds(world, 10, 0);
  EXPECT_EQ(world.canary().phase(), Canary::WAITING);
}

TEST(CanaryRollouts, BlueGreenWaitsForAUser) {
  for (const std::uint64_t replicas : {3U, 0U}) {
    CanaryWorld world{"0%:manual", replicas};
    EXPECT_EQ(world.promote(Canary::NEXT_STEP).refusal().text, "service web has no canary under way");
    world.deploy("v2");
    pass_seconds(world, 100, 5);
    EXPECT_EQ(world.count_running("v2") + world.count_running("v1"), 6U);
    ASSERT_TRUE(world.promote(Canary::NEXT_STEP));
    world.rest();
    EXPECT_EQ(world.count_running("v1"), 0U);
    EXPECT_EQ(world.tasks.size(), 6U);
    world.deploy("v3");
    world.rest();
    ASSERT_TRUE(world.promote(Canary::REJECT));
    EXPECT_FALSE(world.promote(Canary::ALL_STEPS));
    world.rest();
    EXPECT_EQ(shown(world), "rolled back: rejected by a user");
    EXPECT_EQ(world.count_running("v2"), 3U);
  }
}

TEST(CanaryRollouts, ANewLeaderBeginsTheStepAgain) {
  CanaryWorld world{"10%:10s", 2};
  world.deploy("v2");
  pass_seconds(world, 9, 1000);
  world.lose_lead();
  pass_seconds(world, 9, 1000);
  EXPECT_TRUE(world.canary().active());
  pass_seconds(world, 2, 1000);
  EXPECT_EQ(world.canary().phase(), Canary::PASSED);
}

TEST(CanaryRollouts, RestartsAndFurtherReplicasAreOfTheOldVersion) {
  CanaryWorld world{"10%:manual", 2};
  world.deploy("v2");
  world.rest();
  world.observe(world.running_task("v1")->id(), TASK_FAILED);
  world.scale(5);
  world.rest();
  EXPECT_EQ(world.count_running("v1"), 5U);
  EXPECT_EQ(world.count_running("v2"), 1U);
  EXPECT_EQ(world.canary().phase(), Canary::OBSERVING);
}

TEST(CanaryRollouts, ScalingToZeroDoesNotPromoteIt) {
  for (const bool has_started : {true, false}) {
    CanaryWorld world{"10%:5s", 2};
    world.deploy("v2");
    world.carry_out(world.plan());
    if (has_started) world.rest();
    world.scale(0);
    pass_seconds(world, 10, 0);
    world.reap(0);
    world.set_label("skein.canary", "20%:5s");
    world.rest();
    EXPECT_EQ(shown(world), "canary: waits until the service has replicas again");
    EXPECT_TRUE(world.tasks.empty());
    world.scale(3);
    pass_seconds(world, 3, 0);
    EXPECT_EQ(world.canary().phase(), Canary::OBSERVING);
    EXPECT_EQ(world.count_running("v1"), 3U);
    EXPECT_EQ(world.count_running("v2"), 1U);
  }
}

TEST(CanaryRollouts, AChangedLabelAppliesToThePresentStep) {
  CanaryWorld world{"50%:manual", 4};
  world.deploy("v2");
  world.rest();
  world.set_label("skein.canary", "10%:manual");
  EXPECT_EQ(world.canary().percent(), 10U);
  world.rest();
  world.set_label("skein.canary", "90%:manual");
  EXPECT_EQ(world.canary().percent(), 10U) << "until its tasks run";
  world.rest();
  EXPECT_EQ(world.canary().percent(), 90U);
  world.set_label("skein.canary", "90%:25s");
  world.rest();
  EXPECT_EQ(shown(world), "canary: step 1 of 1: new tasks get 90% of the requests for 25s");
}

TEST(CanaryRollouts, ANewerUpdateReplacesItAndKeepsTheBaseline) {
  CanaryWorld world{"10%:1s,50%:manual", 2};
  world.deploy("v2");
  pass_seconds(world, 3, 0);
  world.deploy("v3");
  world.rest();
  EXPECT_EQ(world.canary().step(), 0U);
  EXPECT_EQ(world.count_running("v2"), 0U);
  world.observe(world.running_task("v3")->id(), TASK_FAILED);
  world.rest();
  EXPECT_THAT(shown(world), HasSubstr("rolled back: new task t004 ended"));
  EXPECT_EQ(world.service()->spec().task().container().image(), "v1");
  EXPECT_EQ(world.tasks.size(), 4U);
}

TEST(CanaryRollouts, WithoutRoutesItIsJudgedByHealth) {
  CanaryWorld world{"10%:5s", 3};
  world.set_label("skein.http.host", "");
  ASSERT_TRUE(world.promote(Canary::ALL_STEPS));  // of the update that takes the tasks off the ingress network
  pass_seconds(world, 7, 0);
  world.deploy("v2");
  pass_seconds(world, 7, 0);
  EXPECT_THAT(shown(world), HasSubstr("canary passed: the new tasks kept running; no requests were counted"));
}

void meddle(CanaryWorld& world, int& images) {
  UpdateService rollback;
  rollback.set_rollback(true);
  const std::uint64_t what = world.rng.below(24);
  if (what < 3)
    world.deploy("v" + std::to_string(what == 0 ? 1 + world.rng.below(3) : static_cast<std::uint64_t>(++images)));
  if (what == 3) world.scale(world.rng.below(6));
  if (what == 4) (void)world.update(rollback);
  if (what == 5) (void)world.promote(static_cast<Canary::Order>(world.rng.below(4)));
  if (what == 6) world.lose_lead();
  if (what == 7) world.reap(static_cast<std::int64_t>(world.rng.below(3)));
  if (what == 8)
    world.nodes["n3"].mutable_spec()->set_availability(world.rng.below(2) == 0 ? NodeSpec::DRAIN : NodeSpec::ACTIVE);
  if (what != 9 || world.tasks.empty()) return;
  const Task& task =
      std::next(world.tasks.begin(), static_cast<std::ptrdiff_t>(world.rng.below(world.tasks.size())))->second;
  if (running(task)) world.observe(task.id(), TASK_FAILED);
}

// While a canary is active, its tasks are additional ones, and no old task stops for its sake.
void check_canary_plan(const CanaryWorld& world, const ReconcilePlan& plan) {
  const Service& service = *world.service();
  EXPECT_FALSE(plan.canary && plan.progress);
  std::set<SlotKey> slots;
  for (const NewTask& task : plan.new_tasks) EXPECT_TRUE(slots.insert(task.key).second);
  if (!service.canary().active()) return;
  EXPECT_EQ(service.canary().baseline_version(), service.previous_spec_version());
  for (const DesiredChange& change : plan.desired_changes) {
    const Task& task = world.tasks.at(change.task_id);
    if (canary::has_task(service, task) || !running(task) || change.desired != TASK_SHUTDOWN) continue;
    const auto stays = [&](const auto& other) {
      return other.first != task.id() && other.second.slot() == task.slot() && live(other.second) &&
             !canary::has_task(service, other.second);
    };
    EXPECT_TRUE(task.node_id() == "n3" || std::ranges::any_of(world.tasks, stays)) << task.ShortDebugString();
  }
}

TEST(CanaryRollouts, AnyHistoryEndsWithOneTaskInEachSlot) {
  for (std::uint64_t seed = 1; seed <= 500 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    CanaryWorld world{seed % 2 == 0 ? "10%:5s,50%:manual" : "0%:8s", seed % 5, seed};
    int images = 1;
    for (int step = 0; step < 80; ++step) {
      meddle(world, images);
      world.now_ns += static_cast<std::int64_t>(world.rng.below(kSecond_ns));
      ReconcilePlan plan = world.plan();
      check_canary_plan(world, plan);
      if (world.rng.below(8) == 0) plan.canary.reset(), plan.desired_changes.clear();  // the leader was lost
      world.carry_out(plan);
      if (world.rng.below(3) != 0) world.move_tasks();
    }
    world.nodes["n3"].mutable_spec()->set_availability(NodeSpec::ACTIVE);
    world.rest();
    const ServiceSpec spec = world.service()->spec();
    const std::size_t replicas = spec.has_global() ? 3 : spec.replicated().replicas();
    const auto is_old = [&](const auto& each) {
      return running(each.second) && !canary::has_task(*world.service(), each.second);
    };
    if (world.canary().active()) {
      EXPECT_EQ(static_cast<std::size_t>(std::ranges::count_if(world.tasks, is_old)), replicas);
    }
    world.deploy("last");
    pass_seconds(world, 10, 0);
    (void)world.promote(Canary::ALL_STEPS);
    pass_seconds(world, 10, 0);
    EXPECT_EQ(world.count_running("last"), replicas);
    EXPECT_EQ(static_cast<std::size_t>(std::ranges::count_if(world.tasks, is_old)), replicas);
  }
}

std::string refusal_of(const char* key, const char* value, const std::function<void(ServiceSpec&)>& edit = {}) {
  ServiceSpec spec;
  spec.mutable_replicated()->set_replicas(1);
  Label& label = *spec.add_labels();
  label.set_key(key);
  label.set_value(value);
  if (edit) edit(spec);
  const Result<void> valid = canary::validate_labels(spec);
  return valid ? "" : valid.refusal().text;
}

TEST(CanaryLabels, MalformedValuesAreRefused) {
  for (const char* good : {"manual", "0%:manual", "10%:2m, 50%:1h30m", "5%:1s,5%:manual"})
    EXPECT_EQ(refusal_of("skein.canary", good), "") << good;
  for (const char* bad : {"", "true", "10%", "10:2m", "100%:1m", "1.5%:1m", "-1%:1m", "10%:2", "10%:0s", "10%:25h",
                          "50%:1m,10%:1m", "10%:1m,"})
    EXPECT_THAT(refusal_of("skein.canary", bad), HasSubstr("label skein.canary: ")) << bad;
  EXPECT_EQ(refusal_of("skein.canary.max-errors", "0.5%"), "");
  EXPECT_THAT(refusal_of("skein.canary.max-errors", "0%"), HasSubstr("from 0.01% to 100%"));
  EXPECT_THAT(refusal_of("skein.canary.low-traffic", "stop"), HasSubstr("continue or wait"));
  EXPECT_THAT(refusal_of("skein.canary.max-error", "1%"), HasSubstr("is not known"));
}

TEST(CanaryLabels, TasksThatCannotRunSideBySideAreRefused) {
  const auto mount = [](ServiceSpec& spec) {
    Mount& volume = *spec.mutable_task()->mutable_container()->add_mounts();
    volume.set_type(Mount::VOLUME);
    volume.set_source("data");
  };
  EXPECT_THAT(refusal_of("skein.canary", "manual", mount), HasSubstr("has one writer"));
  EXPECT_THAT(refusal_of("skein.canary", "manual", [&](ServiceSpec& spec) { mount(spec), spec.mutable_global(); }),
              HasSubstr("has one writer"));
  EXPECT_THAT(refusal_of("skein.canary", "manual", [](ServiceSpec& spec) { spec.mutable_global_job(); }),
              HasSubstr("a job cannot"));
}

TEST(CanaryRollouts, AStepLastsUntilOneNewTaskHasRunForAllOfIt) {
  CanaryWorld world{"10%:10s", 2};
  world.deploy("v2");
  pass_seconds(world, 8, 1000);
  Node& node = world.nodes.at(world.running_task("v2")->node_id());
  node.mutable_spec()->set_availability(NodeSpec::DRAIN);
  world.carry_out(world.plan());
  node.mutable_spec()->set_availability(NodeSpec::ACTIVE);
  pass_seconds(world, 8, 1000);
  EXPECT_TRUE(world.canary().active());
  pass_seconds(world, 4, 1000);
  EXPECT_EQ(world.canary().phase(), Canary::PASSED);
}

}  // namespace
}  // namespace skein::plan
