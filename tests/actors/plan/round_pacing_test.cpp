#include "actors/plan/network/round_pacing.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "actors/plan/network/confirmations.h"

namespace skein::plan {
namespace {

struct RoundLoad {
  std::size_t nodes = 0;
  std::int64_t confirm_after_ms = 0;
  std::int64_t changes_a_second = 0;
  std::int64_t changes_end_ms = 60'000;
  bool fails = false;  // something fails in each pause
};

// From a round until the next may begin.
std::int64_t milliseconds_of_pauses(const RoundLoad& load) {
  RoundPacing pacing;
  for (int earlier = 0; earlier < 10'000; ++earlier) pacing.task_changed();
  pacing.note_failure();
  pacing.round_sent(load.nodes, false, 0);
  std::int64_t now_ms = 0, changes = 0;
  for (int pauses = 0; pauses < 1000; ++pauses) {
    const auto pause_ns = pacing.next_pause_ns(now_ms <= load.confirm_after_ms ? load.nodes : 0, now_ms * 1'000'000);
    if (!pause_ns) break;
    now_ms += *pause_ns / 1'000'000;
    const std::int64_t due = load.changes_a_second * std::min(now_ms, load.changes_end_ms) / 1000;
    for (; changes < due; ++changes) pacing.task_changed();
    if (load.fails) pacing.note_failure();
  }
  return now_ms;
}

TEST(RoundPacingTest, FewNodesNeverWait) {
  EXPECT_EQ(milliseconds_of_pauses({.nodes = 9, .confirm_after_ms = 60'000, .changes_a_second = 5000}), 0);
}

TEST(RoundPacingTest, SlowChangesWaitForOnePause) {
  EXPECT_EQ(milliseconds_of_pauses({.nodes = 100, .changes_a_second = 480}), 50);
  EXPECT_EQ(milliseconds_of_pauses({.nodes = 1000, .changes_a_second = 480}), 500);
}

TEST(RoundPacingTest, QuickChangesGatherUntilTheLimitThoughAllNodesHaveConfirmed) {
  EXPECT_EQ(milliseconds_of_pauses({.nodes = 20, .changes_a_second = 500}), 500);
  EXPECT_EQ(milliseconds_of_pauses({.nodes = 1000, .changes_a_second = 500}), 5000);
  EXPECT_EQ(milliseconds_of_pauses({.nodes = 5000, .changes_a_second = 500}), 10'000);
}

TEST(RoundPacingTest, TheFirstPauseWithoutQuickChangesIsTheLast) {
  EXPECT_EQ(milliseconds_of_pauses({.nodes = 1000, .changes_a_second = 5000, .changes_end_ms = 1000}), 1500);
}

TEST(RoundPacingTest, AFailureDoesNotWaitForQuickChanges) {
  EXPECT_EQ(milliseconds_of_pauses({.nodes = 100, .changes_a_second = 5000, .fails = true}), 50);
}

TEST(RoundPacingTest, AFailureLowersTheLimitForNodesThatDoNotConfirm) {
  for (const std::size_t nodes : {400U, 1000U, 5000U})
    EXPECT_EQ(
        milliseconds_of_pauses({.nodes = nodes, .confirm_after_ms = 60'000, .changes_a_second = 5000, .fails = true}),
        1500);
}

TEST(RoundPacingTest, OnlyNodesOfTheLastRoundAreAwaited) {
  Confirmations confirmations;
  confirmations.begin_round();
  for (const char* node : {"slow", "a", "b"}) confirmations.told(node, 5);
  EXPECT_EQ(confirmations.unconfirmed_in_round(), 3U);
  confirmations.begin_round();
  for (const char* node : {"a", "b"}) confirmations.told(node, 6);
  EXPECT_EQ(confirmations.unconfirmed_in_round(), 2U);
  confirmations.confirmed("slow", 5);
  confirmations.confirmed("a", 5);
  EXPECT_EQ(confirmations.unconfirmed_in_round(), 2U);
  confirmations.confirmed("a", 6);
  confirmations.gone("b");
  EXPECT_EQ(confirmations.unconfirmed_in_round(), 0U);
}

}  // namespace
}  // namespace skein::plan
