// Restart policies of `docker run --restart`, by themselves.
#include "actors/plan/container/restart_policy.h"

#include <gtest/gtest.h>

namespace skein::plan {
namespace {

TEST(RestartPolicy, AfterAnEnd) {
  EXPECT_FALSE(RestartRule{""}.restarts({}, 1));
  EXPECT_FALSE(RestartRule{"no"}.restarts({}, 1));
  EXPECT_TRUE(RestartRule{"always"}.restarts({}, 0));
  EXPECT_TRUE(RestartRule{"unless-stopped"}.restarts({}, 0));
  EXPECT_FALSE(RestartRule{"on-failure"}.restarts({}, 0));
  EXPECT_TRUE(RestartRule{"on-failure"}.restarts({}, 1));
}

TEST(RestartPolicy, OnFailureCountsItsTries) {
  const RestartRule rule{"on-failure", 2};
  EXPECT_TRUE(rule.restarts({1}, 1));
  EXPECT_FALSE(rule.restarts({2}, 1));
}

TEST(RestartPolicy, AStoppedContainerStartsWithTheDaemonOnlyIfAlways) {
  for (const char* policy : {"always", "unless-stopped"}) {
    LifecycleFacts container;
    container.policy.restart.name = policy;
    container.has_started = container.restart.stopped_by_hand = true;
    EXPECT_FALSE(container.policy.restart.restarts(container.restart, 0));
    EXPECT_EQ(restarts_with_daemon(container), std::string{policy} == "always");
  }
}

TEST(RestartPolicy, DelaysDoubleUntilOneRunsLong) {
  constexpr std::int64_t kOneSecond = 1'000'000'000;
  EXPECT_EQ(next_restart_delay_ms(0, 0), 100);
  EXPECT_EQ(next_restart_delay_ms(100, kOneSecond), 200);
  EXPECT_EQ(next_restart_delay_ms(40'000, kOneSecond), 60'000);
  EXPECT_EQ(next_restart_delay_ms(40'000, 10 * kOneSecond), 100);
}

TEST(RestartPolicy, AnInterruptedStartIsRepeatedOnlyAfterAnEarlierRun) {
  LifecycleFacts container;
  container.policy.restart.name = "always";
  container.processes = Processes::prepared;
  EXPECT_FALSE(restarts_with_daemon(container));
  container.ran_before = true;
  EXPECT_TRUE(restarts_with_daemon(container));
  container.policy.restart.name = "on-failure";
  EXPECT_FALSE(restarts_with_daemon(container));
}

}  // namespace
}  // namespace skein::plan
