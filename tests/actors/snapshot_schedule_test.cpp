// When a manager saves a snapshot: the schedule alone, and in a manager's actors.
#include "actors/manager/snapshot_schedule.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;
using Step = SnapshotSchedule::Step;
using Indexes = std::vector<std::uint64_t>;

// Where snapshots are saved while the log grows steadily to `last`, in periods of `records_a_period`.
Indexes saves(std::uint64_t interval, std::uint64_t weight, std::uint64_t records_a_period, std::uint64_t last) {
  SnapshotSchedule schedule;
  Indexes saved;
  std::uint64_t period_ends = 0;
  for (std::uint64_t index = 1; index <= last; ++index) {
    const auto take = [&](Step step) {
      if (step == Step::save) saved.push_back(index);
      if (step != Step::wait) return;
      EXPECT_LE(period_ends, index) << "two periods run";
      period_ends = index + records_a_period;
    };
    const SnapshotSchedule::Facts facts{LogIndex{index}, interval, weight};
    take(index == period_ends ? schedule.period_ended(facts) : schedule.folded(facts));
  }
  return saved;
}

TEST(SnapshotScheduleTest, ASmallStateIsSavedAtTheInterval) {
  EXPECT_EQ(saves(0, 2'000, 5'000, 25'000), (Indexes{10'000, 20'000}));
  EXPECT_EQ(saves(100, 50, 5'000, 250), (Indexes{100, 200}));
  EXPECT_EQ(saves(100, 2'000, 5'000, 5'000), (Indexes{2'000, 4'000}));
}

TEST(SnapshotScheduleTest, ALargeStateIsSavedAfterOneQuietPeriod) {
  EXPECT_EQ(saves(0, 50'000, 999, 120'000), (Indexes{50'999, 101'998}));
}

TEST(SnapshotScheduleTest, ABusyLogDelaysASnapshotForFourRecordsATaskAtMost) {
  EXPECT_EQ(saves(0, 50'000, 1'000, 450'000), (Indexes{200'000, 400'000}));
}

TEST(SnapshotScheduleTest, ALongIntervalIsNotExtended) {
  EXPECT_EQ(saves(100'000, 5'000, 1'000, 250'000), (Indexes{100'000, 200'000}));
}

TEST(SnapshotScheduleTest, AReceivedSnapshotEndsTheWait) {
  SnapshotSchedule schedule;
  ASSERT_EQ(schedule.folded({LogIndex{50'000}, 0, 50'000}), Step::wait);
  schedule.saved_at(LogIndex{50'100});
  EXPECT_EQ(schedule.period_ended({LogIndex{50'100}, 0, 50'000}), Step::none);
  EXPECT_EQ(schedule.folded({LogIndex{100'100}, 0, 50'000}), Step::wait);
}

TEST(SnapshotScheduleTest, AManagerSavesALargeStateWithoutAFurtherRecord) {
  TestSwarm swarm;
  swarm.found(1);
  TestHost& manager = swarm.host(1);
  swarm.update(manager.id(), [](NodeSpec& spec) { spec.set_availability(NodeSpec::DRAIN); });
  Command create = create_service("web");
  create.mutable_create_service()->mutable_spec()->mutable_replicated()->set_replicas(3'000);
  ASSERT_EQ(swarm.done(manager, std::move(create)).code(), 0U);
  swarm.pass(5s);
  ASSERT_TRUE(manager.log->snapshots()->empty());

  swarm.snapshot_every(100);
  swarm.pass(kQuietLogPeriod - 1s);
  EXPECT_TRUE(manager.log->snapshots()->empty());
  swarm.pass(2s);
  ASSERT_EQ(manager.log->snapshots()->size(), 1U);
  EXPECT_GT(manager.log->snapshots()->front(), LogIndex{3'000});
}

}  // namespace
}  // namespace skein::test
