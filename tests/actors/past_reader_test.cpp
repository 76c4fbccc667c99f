// The past as it is read by way of stored segments, against a fold of all records.
#include "actors/manager/past/past_reader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <set>
#include <thread>

#include "actors/manager/past/segment_backfill.h"
#include "events/store/chain.h"
#include "events/store/memory_log.h"
#include "tests/support/history.h"
#include "tests/support/scratch_directory.h"

namespace skein {
namespace {

constexpr std::uint64_t kRecords = 3 * kSegmentRecords + 700;

std::string state_of(const View& view) {
  Snapshot snapshot = view.to_snapshot();
  snapshot.clear_commands();
  snapshot.clear_state_digest();
  return snapshot.SerializeAsString();
}

class PastReaderTest : public testing::Test {
 protected:
  void SetUp() override {
    History history{7};
    std::string digest = chain_start();
    AppendGroup group;
    while (group.records.size() < kRecords) {
      auto record = std::make_shared<Record>(history.next(2));
      record->set_digest(chain_digest(digest, *record));
      digest = record->digest();
      group.records.push_back(std::move(record));
    }
    ASSERT_TRUE(log_->append(group));
    signal_->announce(log_->last());
    auto opened = SegmentStore::open(directory_.path("history"), DataKey::random());
    ASSERT_TRUE(opened);
    segments_ = std::move(*opened);
    past_ = std::make_shared<PastReader>(PastReader::Parts{log_, segments_, [this] { return signal_->index(); }});
  }
  // On its own thread, as in a manager. The segment in which the log ends is wanted, too, and must not be waited for.
  void fill(LogIndex upto) {
    SegmentBackfill backfill{{log_, segments_, past_, signal_}};
    backfill.want(segment_end(next(upto)));
    while (!segments_->missing(upto)->empty()) std::this_thread::yield();
    signal_->close();
  }
  View folded(std::uint64_t index) const {
    View view;
    const auto records = log_->read(LogIndex{1}, {index, std::size_t{1} << 30});
    for (const RecordPtr& record : *records) view.apply(*record);
    return view;
  }
  // The records about `id`, as all records say, and as the ranges say in which it may be found.
  std::vector<std::uint64_t> records_about(const std::string& id, const std::vector<LogRange>& ranges) const {
    std::vector<std::uint64_t> found;
    const auto records = log_->read(LogIndex{1}, {kRecords, std::size_t{1} << 30});
    for (const LogRange& range : ranges)
      for (const RecordPtr& record : *records) {
        const bool inside = record->index() >= range.first.value() && record->index() <= range.last.value();
        if (inside && std::ranges::any_of(record->events(), [&](const Event& event) { return event.id() == id; }))
          found.push_back(record->index());
      }
    return found;
  }

  const ScratchDirectory directory_;
  const std::shared_ptr<MemoryLog> log_ = std::make_shared<MemoryLog>();
  const std::shared_ptr<CommitSignal> signal_ = std::make_shared<CommitSignal>();
  std::shared_ptr<SegmentStore> segments_;
  std::shared_ptr<PastReader> past_;
};

TEST_F(PastReaderTest, GivesTheStateOfAnyMoment) {
  fill(LogIndex{3 * kSegmentRecords});
  for (const std::uint64_t index : {std::uint64_t{1}, kSegmentRecords - 1, kSegmentRecords, kSegmentRecords + 1,
                                    2 * kSegmentRecords + kStepRecords - 1, 2 * kSegmentRecords + kStepRecords,
                                    2 * kSegmentRecords + 3 * kStepRecords + 77, 3 * kSegmentRecords, kRecords}) {
    const auto view = past_->view_at(LogIndex{index});
    ASSERT_TRUE(view);
    EXPECT_EQ(state_of(*view), state_of(folded(index))) << "at " << index;
  }
}

TEST_F(PastReaderTest, StoresThePastWhileNothingIsAnnouncedAsCommitted) {
  const auto silent = std::make_shared<CommitSignal>();
  SegmentBackfill backfill{{log_, segments_, past_, silent}};
  backfill.want(segment_end(LogIndex{kRecords}));
  const auto is_stored = [&] { return segments_->missing(LogIndex{3 * kSegmentRecords})->empty(); };
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes{2};
  while (!is_stored() && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
  silent->close();
  ASSERT_TRUE(is_stored());
  const auto view = past_->view_at(LogIndex{2 * kSegmentRecords + 1});
  ASSERT_TRUE(view);
  EXPECT_EQ(state_of(*view), state_of(folded(2 * kSegmentRecords + 1)));
}

TEST_F(PastReaderTest, GivesItWithoutStoredSegments) {
  const auto view = past_->view_at(LogIndex{kSegmentRecords + 5});
  ASSERT_TRUE(view);
  EXPECT_EQ(state_of(*view), state_of(folded(kSegmentRecords + 5)));
}

TEST_F(PastReaderTest, ManyCallersShareAThreadForEachCore) {
  std::mutex mutex;
  std::set<std::thread::id> used;
  std::vector<std::uint64_t> seen(4 * std::thread::hardware_concurrency());
  std::vector<std::thread> callers;
  callers.reserve(seen.size());
  for (std::size_t i = 0; i < seen.size(); ++i)
    callers.emplace_back([&, i] {
      EXPECT_TRUE(past_->read_at(LogIndex{i + 1}, [&](const View& view) {
        const std::lock_guard lock{mutex};
        used.insert(std::this_thread::get_id());
        seen[i] = view.index().value();
      }));
    });
  for (std::thread& caller : callers) caller.join();
  for (std::size_t i = 0; i < seen.size(); ++i) EXPECT_EQ(seen[i], i + 1);
  EXPECT_LE(used.size(), std::thread::hardware_concurrency());
}

TEST_F(PastReaderTest, RefusesMomentsThatTheLogDoesNotHave) {
  const auto reader = [](const View&) { FAIL(); };
  EXPECT_EQ(past_->read_at(LogIndex{0}, reader).refusal().code, Errc::invalid);
  EXPECT_EQ(past_->read_at(LogIndex{kRecords + 1}, reader).refusal().code, Errc::invalid);
  EXPECT_EQ(past_->read_at(WallTime{1}, reader).refusal().code, Errc::invalid);
}

TEST_F(PastReaderTest, FindsAllRecordsOfAnObjectInSomeSegments) {
  const std::vector<LogRange> all{{LogIndex{1}, kOpenEnd}};
  EXPECT_EQ(*past_->where({{term_of("id", "x")}}, LogIndex{1}), all) << "nothing is stored yet";
  fill(LogIndex{3 * kSegmentRecords});
  std::size_t passed_over = 0;
  for (std::uint64_t index = 1; index < kRecords; index += 211) {
    const std::string id = log_->read(LogIndex{index}, {1, 1})->front()->events(0).id();
    const auto ranges = past_->where({{term_of("id", id)}}, LogIndex{1});
    ASSERT_TRUE(ranges);
    EXPECT_EQ(records_about(id, *ranges), records_about(id, all));
    EXPECT_EQ(ranges->back().last, kOpenEnd);
    passed_over += ranges->front().first > LogIndex{1} ? 1 : 0;
  }
  EXPECT_GT(passed_over, 10U);
  const std::vector<LogRange> rest{{LogIndex{3 * kSegmentRecords + 1}, kOpenEnd}};
  EXPECT_EQ(*past_->where({{term_of("id", "nobody")}}, LogIndex{1}), rest);
  EXPECT_EQ(*past_->where({{term_of("id", "nobody")}}, LogIndex{kRecords}),
            (std::vector<LogRange>{{LogIndex{kRecords}, kOpenEnd}}));
}

}  // namespace
}  // namespace skein
