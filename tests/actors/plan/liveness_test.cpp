// The leader's verdict about one node, and an agent's search for the leader.
#include "actors/plan/node/liveness.h"

#include <gtest/gtest.h>

#include <set>

#include "actors/plan/node/leader_search.h"
#include "events/base/clock.h"

namespace skein::plan {
namespace {

NodeStatus logged_as(NodeStatus::State state) {
  NodeStatus status;
  status.set_state(state);
  return status;
}

// Looks whenever the machine asks to be looked at, on time; the first verdict by `until`, with its time.
std::pair<std::optional<NewStatus>, std::int64_t> watch(Liveness& liveness, std::int64_t until) {
  for (std::int64_t at = liveness.look_at_ns(); at != 0 && at <= until; at = liveness.look_at_ns())
    if (auto verdict = liveness.look(at)) return {verdict, at};
  return {std::nullopt, until};
}

TEST(LivenessTest, ASilentNodeIsDownAfterThreeMissedHeartbeats) {
  Liveness liveness{{}, logged_as(NodeStatus::READY), 0};
  liveness.opened(0);
  for (std::int64_t at = 5; at <= 100; at += 5) {
    EXPECT_FALSE(watch(liveness, at * kSecondNs).first);
    liveness.heard(at * kSecondNs);
  }
  const auto [verdict, at] = watch(liveness, 200 * kSecondNs);
  ASSERT_TRUE(verdict);
  EXPECT_EQ(verdict->message, "heartbeat failure");
  EXPECT_EQ(at, 116 * kSecondNs);
  EXPECT_TRUE(liveness.down());
  EXPECT_EQ(liveness.look_at_ns(), 0) << "until a session opens there is nothing to look at";
}

TEST(LivenessTest, AClosedConnectionLeavesTimeToComeBack) {
  Liveness liveness{{}, logged_as(NodeStatus::READY), 0};
  liveness.opened(0);
  liveness.closed(10 * kSecondNs);
  EXPECT_FALSE(watch(liveness, 24 * kSecondNs).first);
  liveness.opened(24 * kSecondNs);
  EXPECT_FALSE(watch(liveness, 29 * kSecondNs).first);
  liveness.closed(30 * kSecondNs);
  const auto [verdict, at] = watch(liveness, 100 * kSecondNs);
  ASSERT_TRUE(verdict);
  EXPECT_EQ(at, 45 * kSecondNs);
}

TEST(LivenessTest, AfterAChangeOfLeaderEveryNodeGetsTwiceTheTime) {
  Liveness liveness{{}, logged_as(NodeStatus::READY), 0};
  EXPECT_FALSE(watch(liveness, 29 * kSecondNs).first);
  EXPECT_TRUE(watch(liveness, 30 * kSecondNs).first);
}

TEST(LivenessTest, WhatIsDownStaysDownWithoutANewVerdict) {
  Liveness liveness{{}, logged_as(NodeStatus::DOWN), 0};
  EXPECT_EQ(liveness.look_at_ns(), 0);
  EXPECT_FALSE(liveness.look(1000 * kSecondNs));
  liveness.opened(1000 * kSecondNs);
  EXPECT_FALSE(liveness.down());
}

TEST(LivenessTest, AnEarlyVerdictBecomesFinalWhenTheHeartbeatsAreMissed) {
  Liveness liveness{{}, logged_as(NodeStatus::READY), 0};
  liveness.opened(0);
  EXPECT_TRUE(liveness.gone("silent", 2 * kSecondNs).early);
  EXPECT_TRUE(liveness.down());
  const auto [verdict, at] = watch(liveness, 100 * kSecondNs);
  ASSERT_TRUE(verdict);
  EXPECT_FALSE(verdict->early);
  EXPECT_EQ(verdict->message, "silent");
  EXPECT_EQ(at, 16 * kSecondNs);
  EXPECT_EQ(liveness.look_at_ns(), 0);
}

TEST(LivenessTest, ANewLeaderWaitsNoLongerForASilentMachine) {
  Liveness liveness{{}, logged_as(NodeStatus::READY), 0};
  liveness.others_arrive(kSecondNs);
  EXPECT_TRUE(liveness.gone("silent", 2 * kSecondNs).early);
  const auto [verdict, at] = watch(liveness, 100 * kSecondNs);
  ASSERT_TRUE(verdict);
  EXPECT_FALSE(verdict->early);
  EXPECT_EQ(at, 16 * kSecondNs);
}

TEST(LivenessTest, ANewLeaderWaitsNoLongerForAManagerWhoseConnectionsBroke) {
  Liveness liveness{{}, logged_as(NodeStatus::READY), 0};
  liveness.closed(0);
  EXPECT_TRUE(liveness.gone("silent", 2 * kSecondNs).early);
  EXPECT_EQ(liveness.look_at_ns(), 16 * kSecondNs);
}

TEST(LivenessTest, ANewLeaderKnowsOfAShutdownInAnyWords) {
  NodeStatus known = logged_as(NodeStatus::DISCONNECTED);
  known.set_message("reworded");
  known.set_reason(NodeStatus::SHUTS_DOWN);
  Liveness liveness{{}, known, 0};
  const std::optional<NewStatus> verdict = watch(liveness, 100 * kSecondNs).first;
  ASSERT_TRUE(verdict);
  EXPECT_EQ(verdict->reason, NodeStatus::WAS_SHUTTING_DOWN);
}

TEST(LivenessTest, ANewLeaderEndsTheEarlyVerdictOfTheLastOne) {
  NodeStatus known = logged_as(NodeStatus::DOWN);
  known.set_early(true);
  Liveness liveness{{}, known, 0};
  const auto [verdict, at] = watch(liveness, 100 * kSecondNs);
  ASSERT_TRUE(verdict);
  EXPECT_FALSE(verdict->early);
  EXPECT_EQ(at, 30 * kSecondNs);
}

TEST(LivenessTest, ALateJudgeDoesNotJudge) {
  Liveness liveness{{}, logged_as(NodeStatus::READY), 0};
  liveness.opened(0);
  // This process was stopped for a minute; the node's heartbeats lie unread.
  EXPECT_FALSE(liveness.look(60 * kSecondNs));
  EXPECT_EQ(liveness.look_at_ns(), 61 * kSecondNs);
  liveness.heard(60 * kSecondNs + 1);
  EXPECT_FALSE(liveness.look(61 * kSecondNs));
  EXPECT_TRUE(watch(liveness, 100 * kSecondNs).first) << "on time again";
}

// ---- LeaderSearch --------------------------------------------------------------------------------------------------

wire::ManagerAddress manager(const std::string& id) {
  wire::ManagerAddress address;
  address.set_node_id(id);
  address.set_addr(id + ":2377");
  return address;
}

wire::SwarmNews news(const std::vector<std::string>& ids, const std::string& leader) {
  wire::SwarmNews news;
  for (const std::string& id : ids) *news.add_managers() = manager(id);
  news.set_leader_id(leader);
  return news;
}

TEST(LeaderSearchTest, ARoundAsksEachManagerOnceAndNeverItself) {
  SeededRng rng{7};
  LeaderSearch search{"me", {manager("a"), manager("b"), manager("me"), manager("c")}};
  for (int round = 0; round < 3; ++round) {
    std::set<std::string> asked;
    while (const auto addr = search.next(rng)) EXPECT_TRUE(asked.insert(*addr).second);
    EXPECT_EQ(asked, (std::set<std::string>{"a:2377", "b:2377", "c:2377"}));
  }
}

TEST(LeaderSearchTest, WhomSomebodyNamesIsAskedNextButOnce) {
  SeededRng rng{7};
  LeaderSearch search{"me", {manager("a")}};
  EXPECT_EQ(search.next(rng), "a:2377");
  search.learn(news({"a", "b", "c", "d"}, "c"), 0);
  EXPECT_EQ(search.next(rng), "c:2377");
  search.learn(news({"a", "b", "c", "d"}, "a"), 0);  // a and c name each other
  std::set<std::string> rest{search.next(rng).value_or(""), search.next(rng).value_or("")};
  EXPECT_EQ(rest, (std::set<std::string>{"b:2377", "d:2377"}));
  EXPECT_FALSE(search.next(rng));
}

TEST(LeaderSearchTest, TheFirstAddressesAreTriedWhenNobodyElseAnswers) {
  SeededRng rng{7};
  LeaderSearch search{"me", {manager("old")}};
  search.learn(news({"new"}, ""), 0);
  EXPECT_EQ(search.next(rng), "new:2377");
  EXPECT_EQ(search.next(rng), "old:2377");
  EXPECT_FALSE(search.next(rng));
}

TEST(LeaderSearchTest, OnlyTheLeadersWordTakesThePlaceOfWhatWasKnown) {
  SeededRng rng{7};
  LeaderSearch search{"me", {}};
  wire::SwarmNews by_leader = news({"new"}, "new");
  by_leader.set_role(WORKER);
  search.learn(news({"old"}, ""), 0);
  search.learn(by_leader, 0);
  EXPECT_EQ(search.next(rng), "new:2377");
  EXPECT_FALSE(search.next(rng));
  search.learn(news({"old"}, "old"), 0);  // by who was away meanwhile
  std::set<std::string> asked{search.next(rng).value_or(""), search.next(rng).value_or("")};
  EXPECT_EQ(asked, (std::set<std::string>{"new:2377", "old:2377"}));
}

TEST(LeaderSearchTest, PausesGrowToABoundAndStartAgainWhenTheLeaderIsFound) {
  SeededRng rng{7};
  LeaderSearch search{"me", {}};
  std::int64_t longest = 0;
  for (int i = 0; i < 50; ++i) longest = std::max(longest, search.pause_ns(rng));
  EXPECT_GT(longest, kPauseMax_ns / 2);
  EXPECT_LT(longest, kPauseMax_ns);
  search.found();
  EXPECT_LT(search.pause_ns(rng), kPauseMin_ns);
}

}  // namespace
}  // namespace skein::plan
