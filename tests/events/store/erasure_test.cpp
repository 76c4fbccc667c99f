// Erasing on disk: the chain stays, no sealed copy of a value stays in any file, and nothing else is harmed.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/check.h"
#include "events/domain/erased_values.h"
#include "events/proto/history.pb.h"
#include "events/store/chain.h"
#include "events/store/erasure_work.h"
#include "events/store/hidden_values.h"
#include "events/store/lmdb/compression.h"
#include "events/store/lmdb/lmdb_codec.h"
#include "tests/events/store/store_fixture.h"
#include "tests/support/lmdb_page.h"

namespace skein {
namespace {

constexpr std::string_view kLeaked = "s3cret-to-erase";
constexpr std::string_view kNotLeaked = "value-that-stays";

ServiceSpec spec_with_value(std::string_view value, std::size_t padding) {
  ServiceSpec spec;
  spec.set_name("db");
  spec.mutable_task()->mutable_container()->add_env("PASSWORD=" + std::string{value});
  spec.mutable_task()->mutable_container()->set_image(std::string(padding, 'i'));
  return spec;
}

class ErasureOnDiskTest : public testing::Test {
 protected:
  ErasureOnDiskTest() { open(); }

  void open() {
    log.reset();
    segments.reset();
    log = open_journaled(directory);
    segments = *SegmentStore::open(directory.path() + "/history", key());
  }
  DataKey key() { return *DataKey::load_or_create(options_in(directory).data_key_file); }

  RecordPtr next_record(const Event& event) {
    auto record = std::make_shared<Record>(*maker.make(0));
    *record->add_events() = event;
    if (has_values(*record)) add_value_digests(*record, "key", rng);
    record->set_digest(chain_digest(before, *record));
    maker.rewind_to(*record);
    before = record->digest();
    return record;
  }

  // Records of all sizes, in groups of all sizes; some have the value.
  void append_records(int count, bool with_leaks = true) {
    std::vector<RecordPtr> group;
    for (int i = 0; i < count; ++i) {
      const bool leaks = with_leaks && rng.below(10) == 0;
      Event event;
      event.set_id("s1");
      *event.mutable_service_updated()->mutable_spec() = spec_with_value(
          leaks ? kLeaked : kNotLeaked, rng.below(8) == 0 ? rng.below(lmdb_page_bytes() * 9 / 4) : rng.below(200));
      group.push_back(next_record(event));
      if (leaks) leaked.push_back(group.back()->index());
      if (rng.below(40) > 0 && i + 1 < count) continue;
      ASSERT_TRUE(log->append(group_of(std::exchange(group, {}))));
      if (rng.below(3) == 0) log->settle();
    }
  }

  static void add_task(Snapshot& state, const Task& task) { *state.add_tasks() = task; }
  static void add_task(StateDelta& state, const Task& task) {
    *state.mutable_tasks() += task.SerializeAsString();
    state.add_task_sizes(static_cast<std::uint32_t>(task.ByteSizeLong()));
  }

  template <class State>
  std::string state_with_value(std::uint64_t index) {
    State state;
    state.set_index(index);
    SpecVersion& spec = *state.add_specs();
    spec.set_service_id("s1");
    spec.set_version(leaked.front());
    *spec.mutable_spec() = spec_with_value(kLeaked, 0);
    for (const auto& [id, error] : {std::pair{"t1", kLeaked}, std::pair{"t2", kNotLeaked}}) {
      Task task;
      task.set_id(id);
      task.mutable_status()->set_error(std::string{error});
      task.mutable_status()->set_error_is_erasable(true);
      add_task(state, task);
    }
    return state.SerializeAsString();
  }

  LogIndex fill_and_log_erasure() {
    append_records(600);
    CHECK(log->pack(LogIndex{512}));
    CHECK(log->save_snapshot(LogIndex{550}, state_with_value<Snapshot>(550)));
    Segment segment{LogIndex{kSegmentRecords}, true, {}, {}};
    segment.steps.push_back({LogIndex{kStepRecords}, state_with_value<StateDelta>(kStepRecords)});
    CHECK(segments->put(segment));
    append_records(100);
    Event event;
    event.set_id("s1");
    event.mutable_values_erased()->mutable_records()->Assign(leaked.begin(), leaked.end());
    event.mutable_values_erased()->mutable_versions()->Assign(leaked.begin(), leaked.end());
    event.mutable_values_erased()->add_error_tasks("t1");
    CHECK(log->append(group_of({next_record(event)})));
    return log->last();
  }

  // Tries every offset as the beginning of an LMDB node, overflow page or journal entry, whether it is in use or not.
  int sealed_copies(const std::string& file) {
    const std::string bytes = file_bytes(directory.path() + file);
    const Sealer sealer{key()};
    const std::size_t page_bytes = lmdb_page_bytes();
    int copies = 0;
    const auto look = [&](std::string_view key, std::size_t at, std::size_t size) {
      for (const char* database : {"log", "blocks", "snapshots", "states 2", "journal"})
        if (std::string plain;
            at + size <= bytes.size() && sealer.unseal({database, key}, bytes.substr(at, size), plain))
          copies += has_leak(plain) ? 1 : 0;
    };
    for (std::size_t at = 0; at + 32 < bytes.size(); at += 2) {
      const std::string_view here = std::string_view{bytes}.substr(at);
      if (here.starts_with("skein j\n")) look(here.substr(8, 8), at + 20, decode_u32(here.substr(16)));
      const auto key_bytes = static_cast<std::size_t>(static_cast<unsigned char>(here[6]));
      if ((key_bytes != 8 && key_bytes != 12) || here[7] != 0 || here[5] != 0 || here[3] != 0) continue;
      const std::uint64_t page = decode_u64(here.substr(8 + key_bytes)) % (1U << 20);
      look(here.substr(8, key_bytes), here[4] == 1 ? page * page_bytes + 16 : at + 8 + key_bytes, decode_u32(here));
    }
    return copies;
  }
  static bool has_leak(std::string_view plain) {
    std::string unpacked;
    const std::size_t frame = plain.find("\x28\xb5\x2f\xfd");
    if (frame != std::string_view::npos && decompress(plain.substr(frame), unpacked)) plain = unpacked;
    return plain.find(kLeaked) != std::string_view::npos;
  }
  int all_copies() {
    return sealed_copies("/log/data.mdb") + sealed_copies("/log/journal") + sealed_copies("/history/data.mdb");
  }

  // Returns whether the work is done.
  bool work(LogIndex erasure, int steps) {
    ErasureWork work{*log, segments.get()};
    work.begin({erasure});
    for (; !work.done() && steps > 0; --steps)
      if (const Result<void> done = work.step(); !done)
        CHECK(done.refusal().code == Errc::unavailable, done.refusal().text);
    return work.done();
  }

  void expect_only_the_leaked_erased(const std::vector<RecordPtr>& written) {
    const std::vector<RecordPtr> now = read_all(*log);
    ASSERT_GE(now.size(), written.size());
    for (std::size_t i = 0; i < written.size(); ++i) {
      EXPECT_EQ(hashed_bytes(*now[i]), hashed_bytes(*written[i])) << "claims are the same";
      EXPECT_EQ(is_erased(*now[i]), std::ranges::binary_search(leaked, i + 1)) << i + 1;
      EXPECT_TRUE(is_erased(*now[i]) || now[i]->SerializeAsString() == written[i]->SerializeAsString());
      EXPECT_FALSE(has_leak(now[i]->SerializeAsString())) << i + 1;
    }
  }

  ScratchDirectory directory;
  std::unique_ptr<JournaledLog> log;
  std::unique_ptr<SegmentStore> segments;
  SeededRng rng{7};
  RecordMaker maker;
  std::string before = chain_start();
  std::vector<std::uint64_t> leaked;
};

TEST_F(ErasureOnDiskTest, NoFileKeepsASealedCopyAndLaterWritesBringNoneBack) {
  const LogIndex erasure = fill_and_log_erasure();
  const std::vector<RecordPtr> written = read_all(*log);  // also fills the cache of blocks
  for (const char* file : {"/log/data.mdb", "/log/journal", "/history/data.mdb"})
    EXPECT_GT(sealed_copies(file), 0) << file;
  ASSERT_TRUE(work(erasure, 100));
  EXPECT_EQ(all_copies(), 0);
  expect_only_the_leaked_erased(written);
  for (int round = 0; round < 4; ++round) {
    append_records(3, false);
    log->settle();
    EXPECT_EQ(sealed_copies("/log/data.mdb"), 0) << "from the memory of pages that LMDB has written before";
  }
  Segment late{LogIndex{kSegmentRecords}, true, {}, {}};
  late.steps.push_back({LogIndex{kStepRecords}, state_with_value<StateDelta>(kStepRecords)});
  ASSERT_TRUE(segments->put(late));
  EXPECT_EQ(sealed_copies("/history/data.mdb"), 0) << "a state that was computed before the erasure";
  open();
  expect_only_the_leaked_erased(written);
  EXPECT_EQ((*log->snapshot_before(log->last()))->specs(0).spec().erased_by(), erasure.value());
  EXPECT_EQ((*log->snapshot_before(log->last()))->tasks(1).status().error(), kNotLeaked);
}

TEST_F(ErasureOnDiskTest, ReplacingTheRecordsAloneLeavesCopies) {
  const LogIndex erasure = fill_and_log_erasure();
  std::vector<LogIndex> records;
  records.reserve(leaked.size());
  for (const std::uint64_t index : leaked) records.emplace_back(index);
  ASSERT_TRUE(log->erase_records(records, erasure));
  EXPECT_GT(sealed_copies("/log/data.mdb"), 1) << "so the search sees what only a scrub removes";
}

TEST_F(ErasureOnDiskTest, WorkThatIsCutOffAfterAnyStepLeavesAnIntactLogAndBeginsAgain) {
  const LogIndex erasure = fill_and_log_erasure();
  const std::vector<RecordPtr> written = read_all(*log);
  for (int steps = 1; !work(erasure, steps); ++steps) {
    ASSERT_LT(steps, 1000);
    open();
    ASSERT_EQ(read_all(*log).size(), written.size());
    ASSERT_TRUE(*log->snapshot_before(log->last()));
  }
  EXPECT_EQ(all_copies(), 0);
  expect_only_the_leaked_erased(written);
}

TEST_F(ErasureOnDiskTest, AppendsAndReadsGoOnMeanwhile) {
  const LogIndex erasure = fill_and_log_erasure();
  const std::vector<RecordPtr> written = read_all(*log);
  std::atomic<bool> is_done = false;
  auto others = std::async(std::launch::async, [&] {
    for (int round = 0; round < 300 && (round == 0 || !is_done); ++round) {
      append_records(5, false);
      CHECK(log->read(LogIndex{1 + rng.below(700)}, {3}));
    }
  });
  for (int round = 0; round < 5; ++round) EXPECT_TRUE(work(erasure, 1'000'000));
  is_done = true;
  others.get();
  EXPECT_EQ(all_copies(), 0);
  open();
  expect_only_the_leaked_erased(written);
}

TEST_F(ErasureOnDiskTest, ADamagedCountOfPagesDoesNotMakeTheScrubOverwriteOtherPages) {
  Event event;
  *event.mutable_service_updated()->mutable_spec() = spec_with_value(kNotLeaked, lmdb_page_bytes() * 3 / 4);
  ASSERT_TRUE(log->append(group_of({next_record(event), next_record(event), next_record(event)})));
  const std::vector<RecordPtr> written = read_all(*log);
  log->settle();
  const std::string path = directory.path("log/data.mdb");
  const std::size_t header = file_bytes(path).find(std::string_view{"\0\0\4\0\1\0\0\0", 8});  // one overflow page
  ASSERT_EQ(header % lmdb_page_bytes(), 8U);
  ASSERT_TRUE(DiskFile::open(path, O_RDWR)->write_at(header + 4, "\2"));
  EXPECT_FALSE(log->scrub());
  expect_only_the_leaked_erased(written);
}

TEST_F(ErasureOnDiskTest, RecordsFromElsewhereMakeTheErasuresDueAgain) {
  const LogIndex erasure = fill_and_log_erasure();
  const HistoryPiece original = *records_upto(*log, LogIndex{leaked.front()}, {1});
  ASSERT_TRUE(work(erasure, 100));
  ErasureMark mark = *log->erasure_mark();
  mark.upto = erasure;
  ASSERT_TRUE(log->note_erased(mark));
  open();
  EXPECT_EQ(log->erasure_mark()->upto, erasure);
  ASSERT_TRUE(log->replace(original));
  EXPECT_EQ(log->erasure_mark()->upto, LogIndex{});
  ASSERT_TRUE(log->note_erased(mark));
  EXPECT_EQ(log->erasure_mark()->upto, LogIndex{}) << "work that began before the repair does not count";
}

TEST_F(ErasureOnDiskTest, AnErasedRecordThatNoErasureNamesIsAFinding) {
  const LogIndex erasure = fill_and_log_erasure();
  ASSERT_TRUE(work(erasure, 100));
  const auto finding = [&](std::uint64_t index) {
    const auto verified = log->store().verify_erased_too(LogIndex{index}, {1}, *log);
    return verified ? std::string{} : verified.refusal().text;
  };
  for (const std::uint64_t index : leaked) EXPECT_EQ(finding(index), "");
  std::uint64_t other = 0;
  for (const LogIndex by : {erasure, prev(erasure), next(erasure)}) {
    while (std::ranges::binary_search(leaked, ++other)) continue;
    ASSERT_TRUE(log->erase_records(std::vector{LogIndex{other}}, by));
    EXPECT_THAT(finding(other), testing::HasSubstr("the log was changed"));
  }
}

TEST_F(ErasureOnDiskTest, AnErasedRecordCannotBeChangedAndOneWithoutDigestsCannotBeErased) {
  append_records(1, false);
  const Record original = *read_all(*log).front();
  Record erased = *erased_form(original, LogIndex{9});
  EXPECT_EQ(chain_digest(chain_start(), erased), original.digest());
  *erased.mutable_events(0) = original.events(0);
  EXPECT_NE(chain_digest(chain_start(), erased), original.digest());
  Record plain = original;
  plain.clear_hidden();
  EXPECT_FALSE(erased_form(plain, LogIndex{9}));
  const std::string digest = chain_digest(chain_start(), plain);
  plain.mutable_hidden()->set_erased_by(9);
  EXPECT_NE(chain_digest(chain_start(), plain), digest);
}

}  // namespace
}  // namespace skein
