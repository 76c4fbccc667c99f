// When the leader asks for, dates and drops automatic snapshots, with the default keep=24h,7d.
#include <gtest/gtest.h>

#include "actors/plan/volume/planner_parts.h"
#include "events/domain/volume.h"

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
  // The owner has the last snapshot. Both hours are by its clock.
  std::vector<Event> after_report(std::int64_t hour, std::int64_t taken_hour, std::int64_t changed_hour) {
    const auto node = std::make_shared<Node>();
    node->set_id("owner");
    node->mutable_status()->set_state(NodeStatus::READY);
    placer.upsert_node(node);
    state.set_owner("owner");
    state.mutable_snapshots()->rbegin()->set_node_id("owner");
    VolumeReport report;
    report.set_changed_at_ns(changed_hour * volume::kHourNs);
    HeldSnapshot& held = *report.add_snapshots();
    held.set_name(volume::snapshot_name(*state.snapshots().rbegin()));
    held.set_at_ns(taken_hour * volume::kHourNs);
    held.set_changed_at_ns(held.at_ns());
    facts.nodes.try_emplace("owner");
    facts.set_report("owner", report);
    VolumeDecision decision;
    decide_snapshots(facts, state, hour * volume::kHourNs, decision);
    return decision.events;
  }

  Placer placer;
  VolumeHomes ledger{[](std::string_view) -> const Node* { return nullptr; }};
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

TEST_F(SnapshotExpiry, TheLastOneBeforeAWeekendStaysAsADailyOne) {
  for (const int hour : {9, 17, 81}) take_at(hour);
  EXPECT_EQ(dropped_at(17 + 23), 0U);
  EXPECT_EQ(dropped_at(17 + 24), 9U);
  state.mutable_snapshots()->DeleteSubrange(0, 1);
  EXPECT_EQ(dropped_at(81 + 167), 0U);
  EXPECT_EQ(dropped_at(81 + 168), 17U);
}

// With a write in each round, for three days.
TEST_F(SnapshotExpiry, RecentOnesAreDenseAndOldOnesThin) {
  constexpr std::int64_t kMinuteNs = 60 * kSecondNs, kEndNs = 72 * volume::kHourNs;
  take_at(1);
  state.set_last_snapshot(1);
  after_report(1, 1, 1);
  VolumeReport report;
  RecordHead head;
  for (head.at_ns = volume::kHourNs; head.at_ns < kEndNs; head.at_ns += 20 * kSecondNs) {
    report.set_changed_at_ns(head.at_ns);
    report.clear_snapshots();
    report.add_snapshots()->set_name(volume::snapshot_name(*state.snapshots().rbegin()));
    facts.set_report("owner", report);
    VolumeDecision decision;
    decide_snapshots(facts, state, head.at_ns, decision);
    if (!decision.events.empty()) ++head.index;
    for (const Event& event : decision.events) volume::evolve(state, event, head);
  }
  for (int at = 1; at < state.snapshots_size(); ++at) {
    const std::int64_t age_ns = kEndNs - state.snapshots(at).asked_at_ns();
    const std::int64_t minutes = age_ns < 30 * kMinuteNs         ? 1
                                 : age_ns < 170 * kMinuteNs      ? 10
                                 : age_ns < 23 * volume::kHourNs ? 60
                                                                 : 1440;
    EXPECT_LE(state.snapshots(at).asked_at_ns() - state.snapshots(at - 1).asked_at_ns(), minutes * kMinuteNs) << age_ns;
  }
  EXPECT_LT(state.snapshots_size(), 80);
  EXPECT_LE(head.index, 2U * 72 * 60) << "two records for each snapshot";
}

TEST_F(SnapshotExpiry, AJumpOfTheClockCountsAfterADay) {
  for (const int hour : {9, 17, 18}) take_at(hour);
  facts.clock_jump = {1000 * volume::kHourNs, 1020 * volume::kHourNs};
  EXPECT_EQ(dropped_at(1017 + 23), 0U);
  EXPECT_EQ(dropped_at(1017 + 24), 9U);
}

TEST_F(SnapshotExpiry, OneWithADateInTheFutureStopsNeitherNewOnesNorExpiry) {
  for (const int hour : {9, 1000}) take_at(hour);
  EXPECT_TRUE(after_report(12, 1000, 1000).empty());
  EXPECT_TRUE(after_report(12, 1000, 11).at(0).has_volume_snapshot_requested());
  take_at(12);
  state.mutable_snapshots(2)->set_number(1001);
  EXPECT_EQ(after_report(12 + 168, 12, 12).at(0).volume_snapshots_dropped().numbers(0), 9U);
}

TEST_F(SnapshotExpiry, OneWithADateInThePastOutdatesOnlyTheOneBeforeIt) {
  for (const int hour : {1000, 1001, 5}) take_at(hour);
  state.mutable_snapshots(2)->set_number(1002);
  EXPECT_EQ(dropped_at(1003), 1001U);
}

TEST_F(SnapshotExpiry, TheOwnersTimeCountsOnlyBetweenTheRequestAndTheReport) {
  take_at(10);
  state.mutable_snapshots(0)->clear_at_ns();
  for (const auto& [said, logged] : {std::pair{11, 11}, {9, 12}, {13, 12}})
    EXPECT_EQ(after_report(12, said, said).at(0).volume_snapshot_taken().at_ns(), logged * volume::kHourNs);
}

}  // namespace
}  // namespace skein::plan
