// A replay in ranges and on several threads has the result of one fold from the first record.
#include "actors/manager/past/log_replay.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <functional>

#include "events/domain/task_steps.h"
#include "events/proto/history.pb.h"
#include "events/store/chain.h"
#include "events/store/lmdb/segment_store.h"
#include "events/store/memory_log.h"
#include "tests/support/history.h"
#include "tests/support/parsed_delta.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Gives records as TaskSteps where it can, as the blocks of an LmdbLog do.
class LogWithTaskSteps : public MemoryLog {
 public:
  Result<std::size_t> scan(LogIndex from, ReadBounds bounds, const RecordVisit& visit) const override {
    const auto records = read(from, bounds);
    if (!records) return records.refusal();
    TaskStepReader reader;
    std::deque<std::string> canonical;
    for (const RecordPtr& record : *records) {
      append_canonical(*record, canonical.emplace_back());
      if (reader.add(LogIndex{record->index()}, record->digest(), canonical.back())) continue;
      visit.task_steps(reader.take());
      visit.parsed(*record);
    }
    visit.task_steps(reader.take());
    return records->size();
  }
};

class ParallelReplayTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kLength = 5000, kRecordedAfter = 20;

  // As a leader does, it records the digest of each thousandth state a little later. `change` gets each record first.
  void write(const std::function<void(Record&)>& change = [](Record&) {}) {
    History history{3};
    std::string recorded;
    while (view_.index().value() < kLength) {
      Record record = history.next(2);
      if (record.index() % 1000 == kRecordedAfter && !recorded.empty()) add_digest(record, recorded);
      change(record);
      append(std::move(record));
      if (view_.index().value() % 1000 == 0) recorded = view_.state_digest();
    }
  }
  static void add_digest(Record& record, const std::string& digest) {
    StateDigestRecorded& event = *record.add_events()->mutable_state_digest_recorded();
    event.set_at_index(record.index() - kRecordedAfter);
    event.set_state_digest(digest);
  }
  void append(Record record) {
    record.set_digest(chain_digest(log_.last_digest(), record));
    view_.apply(record);
    events_ += static_cast<std::uint64_t>(record.events_size());
    AppendGroup group;
    group.records = {std::make_shared<const Record>(std::move(record))};
    ASSERT_TRUE(log_.append(group));
  }
  // Without commands, like a stored state.
  StateDelta state_at(LogIndex index) const {
    View view;
    const auto records = log_.read(LogIndex{1}, {index.value(), std::size_t{1} << 30});
    for (const RecordPtr& record : *records) view.apply(*record);
    return parsed_delta(view.whole_state());
  }
  // One cut lies between a state and the record of its digest.
  ReplayPlan plan(const std::function<void(StateDelta&)>& change = [](StateDelta&) {}) const {
    const auto view_at = [this, change](LogIndex index) -> Result<View> {
      StateDelta state = state_at(index);
      change(state);
      return View::from_deltas({&state, 1});
    };
    return {{LogIndex{700}, LogIndex{2000}, LogIndex{3010}, LogIndex{kLength - 1}}, view_at, 3};
  }

  LogWithTaskSteps log_;
  View view_;
  std::uint64_t events_ = 0;
};

TEST_F(ParallelReplayTest, GivesTheDigestOfOneFold) {
  write([](Record& record) {
    if (record.index() % 900 == 0) record.mutable_origin()->set_command_id("repeated in other ranges");
  });
  ReplayPlan in_small_parts = plan();
  in_small_parts.buffered_steps_max = 1;
  for (const ReplayPlan& each : {ReplayPlan{}, plan(), in_small_parts, ReplayPlan{.buffered_steps_max = 1}}) {
    const auto replayed = replay_all(log_, log_.last(), {}, each);
    ASSERT_TRUE(replayed) << replayed.refusal().text;
    EXPECT_EQ(replayed->digest, view_.state_digest());
    EXPECT_EQ(replayed->records, kLength);
    EXPECT_EQ(replayed->events, events_);
  }
}

TEST_F(ParallelReplayTest, NamesTheFirstRecordedDigestThatDiffers) {
  write([](Record& record) {
    if (record.index() > 3000 && record.index() % 1000 == kRecordedAfter) add_digest(record, "other");
  });
  EXPECT_THAT(replay_all(log_, log_.last(), {}, plan()).refusal().text, HasSubstr("state at index 3000 differs"));
}

TEST_F(ParallelReplayTest, ComparesDigestsOfStatesBetweenStepsOfTasks) {
  std::string recorded;
  for (std::uint64_t index = 1; index <= 2100; ++index) {
    Record record;
    record.set_index(index);
    record.set_term(1);
    Event& event = *record.add_events();
    event.set_id("task");
    index == 1 ? (void)event.mutable_task_created() : (void)event.mutable_task_observed();
    if (index == 1000 + kRecordedAfter || index == 2000 + kRecordedAfter) add_digest(record, recorded);
    append(std::move(record));
    if (index == 1000) recorded = view_.state_digest();
  }
  EXPECT_THAT(replay_all(log_, log_.last()).refusal().text, HasSubstr("state at index 2000 differs"));
}

TEST_F(ParallelReplayTest, DoesNotTrustAStoredState) {
  write();
  const auto rename = [](StateDelta& state) {
    if (state.index() == 2000) state.mutable_cluster()->mutable_spec()->set_name("other");
  };
  EXPECT_THAT(replay_all(log_, log_.last(), {}, plan(rename)).refusal().text,
              HasSubstr("the stored state at index 2000 differs from the state computed from the log"));
}

TEST_F(ParallelReplayTest, EndsWhenAStateCannotBeRead) {
  write();
  ReplayPlan failing = plan();
  failing.view_at = [](LogIndex index) -> Result<View> { return Refusal{Errc::fault, std::to_string(index.value())}; };
  EXPECT_EQ(replay_all(log_, log_.last(), {}, failing).refusal().text, "700");
}

TEST_F(ParallelReplayTest, OfNoRecordsGivesTheEmptyState) {
  EXPECT_EQ(replay_all(log_, LogIndex{})->digest, View{}.state_digest());
}

std::vector<std::uint64_t> segments_at_cuts(std::uint64_t after, std::uint64_t last, std::size_t tasks,
                                            std::size_t threads, const std::vector<LogIndex>& unstored = {}) {
  const ReplayWork work{LogIndex{after * kSegmentRecords}, LogIndex{last * kSegmentRecords}, tasks};
  std::vector<std::uint64_t> out;
  for (const LogIndex cut : choose_replay_cuts(work, threads, unstored)) {
    EXPECT_EQ(cut.value() % kSegmentRecords, 0U);
    out.push_back(cut.value() / kSegmentRecords);
  }
  return out;
}

TEST(ReplayCutsTest, EachThreadGetsTheSameNumberOfEqualRanges) {
  EXPECT_THAT(segments_at_cuts(0, 180, 100, 2), ElementsAre(45, 90, 135));
  EXPECT_THAT(segments_at_cuts(0, 180, 100, 3), ElementsAre(60, 120));
  EXPECT_THAT(segments_at_cuts(1000, 1180, 100, 2), ElementsAre(1045, 1090, 1135));
}

TEST(ReplayCutsTest, ALargeStateIsLoadedOnceForEachThread) {
  EXPECT_THAT(segments_at_cuts(0, 2000, 100'000, 2), ElementsAre(1000));
  EXPECT_THAT(segments_at_cuts(0, 100, 100'000, 4), ElementsAre(25, 50, 75));
}

TEST(ReplayCutsTest, RangesAreLongerIfFewRecordsAreCommands) {
  const auto ranges_with_a_command_in = [](std::uint64_t records) {
    View present;
    Record record;
    for (std::uint64_t index = 1; index <= 1200; ++index) {
      record.set_index(index);
      record.mutable_origin()->set_command_id((index - 1) % records == 0 ? std::to_string(index) : "");
      present.advance(record);
    }
    ReplayWork work = replay_work(present, LogIndex{});
    work.last = LogIndex{1024 * kSegmentRecords};
    return choose_replay_cuts(work, 2, {}).size() + 1;
  };
  EXPECT_EQ(ranges_with_a_command_in(1), 32U);
  EXPECT_EQ(ranges_with_a_command_in(100), 4U);
}

TEST(ReplayCutsTest, NoRangeBeginsWithoutAStoredState) {
  EXPECT_THAT(segments_at_cuts(0, 180, 100, 2, {LogIndex{90 * kSegmentRecords}}), ElementsAre(45, 135));
}

TEST(ReplayCutsTest, AShortLogIsOneRange) {
  EXPECT_THAT(segments_at_cuts(0, 31, 100, 8), IsEmpty());
  EXPECT_THAT(segments_at_cuts(50, 40, 100, 8), IsEmpty());  // records were dropped after the state was read
}

}  // namespace
}  // namespace skein
