// When the leader drops automatic snapshots, with the default keep=24h,7d.
#include <gtest/gtest.h>

#include "actors/plan/volume/director_parts.h"

namespace skein::plan {
namespace {

struct SnapshotExpiry : testing::Test {
  void take_at(std::int64_t hour) {
    VolumeSnapshot& snapshot = *state.add_snapshots();
    snapshot.set_number(static_cast<std::uint64_t>(hour));
    snapshot.set_kind(VolumeSnapshot::PERIODIC);
    snapshot.set_asked_at_ns(hour * volume::kHourNs);
    snapshot.set_at_ns(snapshot.asked_at_ns());
  }
  // The hour of the snapshot; 0: none.
  std::uint64_t dropped_at(std::int64_t hour) {
    VolumeDecision decision;
    decide_snapshots(facts, state, hour * volume::kHourNs, decision);
    return decision.events.empty() ? 0 : decision.events.front().volume_snapshots_dropped().numbers(0);
  }

  Placer placer;
  VolumeLedger ledger{[](std::string_view) -> const Node* { return nullptr; }};
  VolumeFacts facts{placer, ledger};
  ClusterVolume state;
};

TEST_F(SnapshotExpiry, TheFirstWriteAfterAnIdleMonthKeepsTheDataOfThatMonth) {
  take_at(1);
  EXPECT_EQ(dropped_at(720), 0U);
  take_at(720);
  EXPECT_EQ(dropped_at(720 + 167), 0U);
  EXPECT_EQ(dropped_at(720 + 168), 1U);
}

TEST_F(SnapshotExpiry, AnHourlyOneStaysForADayAfterTheWeekend) {
  for (const int hour : {9, 17, 81}) take_at(hour);
  EXPECT_EQ(dropped_at(81 + 23), 0U);
  EXPECT_EQ(dropped_at(81 + 24), 17U);
}

TEST_F(SnapshotExpiry, AJumpOfTheClockCountsAfterADay) {
  for (const int hour : {9, 17, 18}) take_at(hour);
  facts.clock_jump = {1000 * volume::kHourNs, 1020 * volume::kHourNs};
  EXPECT_EQ(dropped_at(1018 + 23), 0U);
  EXPECT_EQ(dropped_at(1018 + 24), 17U);
  EXPECT_EQ(dropped_at(1020 + 24), 9U);
}

}  // namespace
}  // namespace skein::plan
