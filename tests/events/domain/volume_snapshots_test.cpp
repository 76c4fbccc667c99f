// The snapshot that stands for a moment. In these tests, record N has the time N seconds.
#include "events/domain/volume_snapshots.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

namespace skein::volume {
namespace {

std::int64_t time_of_record(std::uint64_t index) { return static_cast<std::int64_t>(index) * kSecondNs; }

class SnapshotChoiceTest : public testing::Test {
 protected:
  SnapshotChoiceTest() { now.set_id("v"); }

  // Asked for by record `index`, and taken a second later.
  VolumeSnapshot& add(VolumeSnapshot::Kind kind, std::uint64_t index, std::uint64_t state_index,
                      std::uint64_t epoch = 1) {
    VolumeSnapshot& snapshot = *now.add_snapshots();
    snapshot.set_number(static_cast<std::uint64_t>(now.snapshots_size()));
    snapshot.set_kind(kind);
    snapshot.set_index(index);
    snapshot.set_asked_at_ns(time_of_record(index));
    snapshot.set_state_index(state_index);
    snapshot.set_at_ns(time_of_record(index + 1));
    snapshot.set_epoch(epoch);
    return snapshot;
  }

  // The number of the snapshot; 0: none.
  std::uint64_t chosen(std::uint64_t index, bool by_time = false) const {
    ClusterVolume then;
    then.set_id(now.id());
    for (const VolumeSnapshot& each : now.snapshots())
      if (each.index() <= index) *then.add_snapshots() = each;
    if (restore.index() <= index) then.set_restored_index(restore.index());
    const DataMoment moment{index, time_of_record(index), by_time, time_of_record(index + 1),
                            tagged_at_ns(cluster, index)};
    const VolumeSnapshot* snapshot = snapshot_for(
        now, then, moment, [this](std::uint64_t at) { return at == restore.index() ? restore : Record{}; });
    return snapshot == nullptr ? 0 : snapshot->number();
  }

  ClusterVolume now;
  Cluster cluster;
  Record restore;
};

TEST_F(SnapshotChoiceTest, AnIndexShortlyBeforeADeploymentGetsItsSnapshot) {
  add(VolumeSnapshot::PERIODIC, 10, 10);
  add(VolumeSnapshot::UPDATE, 200, 198);
  add(VolumeSnapshot::UPDATE, 210, 208);
  EXPECT_EQ(chosen(198), 2U);
  EXPECT_EQ(chosen(139), 2U);
  EXPECT_EQ(chosen(138), 1U);
  EXPECT_EQ(chosen(199), 3U);
  EXPECT_EQ(chosen(300), 3U);
  EXPECT_EQ(chosen(9), 0U);
}

TEST_F(SnapshotChoiceTest, OneWithADateInTheFutureIsOlderThanThoseAfterIt) {
  VolumeSnapshot& ahead = add(VolumeSnapshot::PERIODIC, 10, 10);
  ahead.set_asked_at_ns(time_of_record(5000));
  ahead.set_at_ns(time_of_record(5001));
  add(VolumeSnapshot::PERIODIC, 100, 100);
  EXPECT_EQ(chosen(50), 1U);
  EXPECT_EQ(chosen(200), 2U);
  EXPECT_EQ(chosen(6000, true), 2U);
}

TEST_F(SnapshotChoiceTest, NoticesThatTheSnapshotOfAnEarlierDeploymentIsLost) {
  std::map<std::uint64_t, Record> records;
  const auto log = [&](std::uint64_t index) -> Event& {
    Event& event = *records[index].add_events();
    event.set_id(now.id());
    return event;
  };
  *log(200).mutable_volume_snapshot_requested()->mutable_snapshot() = add(VolumeSnapshot::UPDATE, 200, 198);
  const VolumeSnapshot second = add(VolumeSnapshot::UPDATE, 210, 208);
  now.mutable_snapshots()->DeleteSubrange(0, 1);
  const auto is_lost_since = [&](std::uint64_t index) {
    return follows_lost_snapshot(now, {}, second, {index}, [&](std::uint64_t at) { return records[at]; });
  };
  VolumeSnapshotsDropped& dropped = *log(202).mutable_volume_snapshots_dropped();
  dropped.add_numbers(1);
  EXPECT_FALSE(is_lost_since(198)) << "it was withdrawn, so no task of the first deployment has run";
  dropped.set_failure("no space");
  EXPECT_TRUE(is_lost_since(198));
  dropped.clear_failure();
  log(201).mutable_volume_snapshot_taken()->set_number(1);
  EXPECT_TRUE(is_lost_since(198));
  EXPECT_FALSE(is_lost_since(199));
}

TEST_F(SnapshotChoiceTest, ATagGetsTheManualSnapshotFromJustBeforeIt) {
  add(VolumeSnapshot::MANUAL, 100, 100);
  add(VolumeSnapshot::PERIODIC, 103, 103);
  add(VolumeSnapshot::UPDATE, 122, 120);
  add(VolumeSnapshot::UPDATE, 142, 140);
  Tag& tag = *cluster.add_tags();
  const auto chosen_for_tag = [&](std::uint64_t index, std::uint64_t set_by) {
    tag.set_index(index);
    tag.set_created_at_ns(time_of_record(set_by));
    return chosen(index);
  };
  EXPECT_EQ(chosen_for_tag(105, 111), 1U);
  EXPECT_EQ(chosen(106), 3U);
  EXPECT_EQ(chosen_for_tag(120, 123), 1U);
  EXPECT_EQ(chosen_for_tag(105, 170), 3U);
  EXPECT_EQ(chosen_for_tag(130, 131), 4U) << "the manual one is of other specs";
}

TEST_F(SnapshotChoiceTest, AnOwnerThatHasNotReportedIsNotSaidToLackIt) {
  now.set_owner("one");
  Node owner;
  owner.mutable_status()->set_state(NodeStatus::READY);
  VolumeStatusList list;
  list.add_volumes()->set_volume_id(now.id());
  EXPECT_THAT(check_owner_has(now, &owner, list, 1).refusal().text, testing::HasSubstr("has not reported"));
  list.mutable_volumes(0)->set_pool_bytes(1);
  EXPECT_THAT(check_owner_has(now, &owner, list, 1).refusal().text, testing::HasSubstr("does not have snapshot 1"));
  list.mutable_volumes(0)->add_owner_snapshots(1);
  EXPECT_TRUE(check_owner_has(now, &owner, list, 1));
}

TEST_F(SnapshotChoiceTest, ATimeNeverGetsLaterWrites) {
  add(VolumeSnapshot::MANUAL, 10, 10);
  add(VolumeSnapshot::UPDATE, 200, 198);
  EXPECT_EQ(chosen(200, true), 1U);
  EXPECT_EQ(chosen(201, true), 2U);
  EXPECT_EQ(chosen(10, true), 0U);
}

TEST_F(SnapshotChoiceTest, IgnoresWhatWasLeftBehindOrNotTaken) {
  add(VolumeSnapshot::MANUAL, 10, 10);
  add(VolumeSnapshot::LEFT_BEHIND, 20, 20);
  add(VolumeSnapshot::UPDATE, 32, 30, 2).set_at_ns(0);
  EXPECT_EQ(chosen(30), 1U);
  EXPECT_EQ(chosen(40, true), 1U);
}

TEST_F(SnapshotChoiceTest, DataThatARestoreHadDiscardedDoesNotReturn) {
  const std::string restored = snapshot_name(add(VolumeSnapshot::UPDATE, 12, 10));
  add(VolumeSnapshot::PERIODIC, 50, 50);
  add(VolumeSnapshot::BEFORE_RESTORE, 105, 99);
  add(VolumeSnapshot::PERIODIC, 400, 400, 2);
  restore.set_index(102);
  Event& begun = *restore.add_events();
  begun.set_id("v");
  begun.mutable_volume_move_begun()->mutable_move()->mutable_restores()->set_snapshot(restored);
  EXPECT_EQ(chosen(99), 3U) << "the moment before the revert";
  EXPECT_EQ(chosen(300), 1U);
  EXPECT_EQ(chosen(300, true), 1U);
  EXPECT_EQ(chosen(500), 4U);
  now.mutable_snapshots()->DeleteSubrange(0, 1);
  EXPECT_EQ(chosen(300), 0U);
}

TEST_F(SnapshotChoiceTest, TheTimeOfTheChangeCountsIfItsSnapshotCameLate) {
  add(VolumeSnapshot::PERIODIC, 10, 10);
  add(VolumeSnapshot::BEFORE_RESTORE, 500, 198);
  restore.set_index(199);
  restore.set_at_ns(time_of_record(199));
  EXPECT_EQ(chosen(198), 2U);
  EXPECT_EQ(chosen(137), 1U);
}

TEST_F(SnapshotChoiceTest, SaysHowFarItIsFromTheMoment) {
  const VolumeSnapshot& snapshot = add(VolumeSnapshot::UPDATE, 12, 10);
  EXPECT_EQ(snapshot_age_text(snapshot, {103, time_of_record(103)}),
            "snapshot 1 of 1970-01-01T00:00:13Z, 1m30s older than that moment");
  EXPECT_EQ(snapshot_age_text(snapshot, {21, time_of_record(21), false, time_of_record(3613)}),
            "snapshot 1 of 1970-01-01T00:00:13Z, 8s older than that moment, and 1h0m0s older than the next change");
  EXPECT_EQ(snapshot_age_text(snapshot, {10, time_of_record(10)}),
            "snapshot 1 of 1970-01-01T00:00:13Z, taken 3s after that moment, for the change at index 11");
}

TEST_F(SnapshotChoiceTest, DataFromBeforeARestoreWithoutTheOwnerDoesNotReturn) {
  add(VolumeSnapshot::MANUAL, 10, 10);
  add(VolumeSnapshot::LEFT_BEHIND, 20, 20);
  add(VolumeSnapshot::PERIODIC, 400, 400, 3);
  restore.set_index(20);
  Event& changed = *restore.add_events();
  changed.set_id("v");
  changed.mutable_volume_owner_changed()->mutable_opening()->set_reason(VolumeOpening::RESTORED);
  EXPECT_EQ(chosen(15), 1U);
  EXPECT_EQ(chosen(300), 0U);
  EXPECT_EQ(chosen(500), 3U);
}

}  // namespace
}  // namespace skein::volume
