// A log whose older records are in blocks behaves like one without blocks, and damage to a block is found and repaired.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <thread>

#include "events/base/rng.h"
#include "events/domain/task_steps.h"
#include "events/store/chain.h"
#include "events/store/lmdb/lmdb_codec.h"
#include "events/store/memory_log.h"
#include "tests/events/store/golden_records.h"
#include "tests/events/store/store_fixture.h"
#include "tests/support/lmdb_page.h"

namespace skein {
namespace {

using testing::HasSubstr;

std::vector<std::string> serialised(const std::vector<RecordPtr>& records) {
  std::vector<std::string> out;
  out.reserve(records.size());
  for (const RecordPtr& record : records) out.push_back(record->SerializeAsString());
  return out;
}

std::optional<std::vector<PackedBlock>> pack_blocks(std::string_view before, const std::vector<RecordPtr>& records) {
  BlockPacker packer{before};
  for (const RecordPtr& record : records) packer.add(*record);
  return std::move(packer).finish();
}

class PackedLogTest : public testing::Test {
 protected:
  void SetUp() override { reopen(); }
  void reopen() {
    log_.reset();
    auto opened = LmdbLog::open(options_in(directory_));
    ASSERT_TRUE(opened) << opened.refusal().text;
    log_ = std::move(*opened);
  }
  void append(const std::vector<RecordPtr>& records) {
    all_.insert(all_.end(), records.begin(), records.end());
    ASSERT_TRUE(log_->append(group_of(records)));
  }
  void append_and_pack(int records, std::uint64_t upto) {
    append(maker_.make_many(records));
    ASSERT_TRUE(log_->pack(LogIndex{upto}));
  }
  LogPosition position(std::uint64_t index) const { return index == 0 ? log_start() : position_of(*all_[index - 1]); }
  HistoryPiece piece(std::uint64_t first, std::uint64_t last) const {
    const auto begin = all_.begin();
    return {position(first - 1), {begin + static_cast<int>(first) - 1, begin + static_cast<int>(last)}};
  }
  // Hands a database of a closed log to `change`.
  static void in_database(const std::string& directory, const char* name,
                          const std::function<void(LmdbTxn&, MDB_dbi)>& change) {
    auto env = LmdbEnv::open(directory, 0);
    ASSERT_TRUE(env);
    LmdbTxn txn;
    ASSERT_TRUE((*env)->begin_write(txn));
    change(txn, *(*env)->database(txn, name, std::string_view{name} == "log" ? MDB_INTEGERKEY : 0));
    ASSERT_TRUE((*env)->commit(txn));
  }
  static std::string stored(const std::string& directory, const char* database, std::string_view key) {
    std::string out;
    in_database(directory, database, [&](LmdbTxn& txn, MDB_dbi dbi) {
      std::optional<std::string_view> value;
      EXPECT_EQ(txn.get(dbi, key, value), 0);
      out = value.value_or("");
    });
    return out;
  }
  // These close the log.
  std::string entry(std::uint64_t index) {
    log_.reset();
    return stored(path_, "log", IntegerKey{LogIndex{index}}.bytes());
  }
  void set_entry(std::uint64_t index, const std::string& value) {
    log_.reset();
    const IntegerKey key{LogIndex{index}};
    in_database(path_, "log", [&](LmdbTxn& txn, MDB_dbi dbi) {
      EXPECT_EQ(value.empty() ? txn.del(dbi, key.bytes()) : txn.put(dbi, key.bytes(), value), 0);
    });
  }
  std::string format() {
    log_.reset();
    return stored(path_, "meta", "format");
  }

  const ScratchDirectory directory_;
  const std::string path_ = directory_.path("log");
  std::unique_ptr<LmdbLog> log_;
  RecordMaker maker_;
  std::vector<RecordPtr> all_;  // from record 1 on
};

// Random operations on this log and on a MemoryLog.
class PackedLogModelTest : public PackedLogTest, public testing::WithParamInterface<int> {
 protected:
  std::uint64_t between(LogIndex low, LogIndex high) {
    return low.value() + rng_.below(high.value() - low.value() + 1);
  }
  void to_both(const AppendGroup& group) {
    ASSERT_TRUE(log_->append(group));
    ASSERT_TRUE(model_.append(group));
  }
  void grow() {
    maker_.set_term(maker_.last().term.value() + rng_.below(2));
    AppendGroup group;
    for (std::uint64_t left = 1 + rng_.below(900); left > 0; --left)
      group.records.push_back(all_.emplace_back(maker_.make(1, rng_.below(150) == 0 ? 100'000 : rng_.below(80))));
    to_both(group);
  }
  void pack() { ASSERT_TRUE(log_->pack(LogIndex{between(log_->first(), log_->last()) + 300})); }
  void truncate() {
    AppendGroup group;
    group.truncate_from = LogIndex{between(log_->first(), log_->last())};
    to_both(group);
    all_.resize(log_->last().value());
    maker_ = RecordMaker{position(all_.size())};
  }
  void restart() {
    AppendGroup group;
    group.restart_after = maker_.last();
    to_both(group);
  }
  void drop() {
    const LogIndex first{between(log_->first(), next(log_->last()))};
    ASSERT_TRUE(log_->drop_before(first));
    ASSERT_TRUE(model_.drop_before(first));
  }
  void fill() {
    const HistoryPiece older = piece(between(LogIndex{1}, log_->base().index), log_->base().index.value());
    ASSERT_TRUE(log_->pack(rng_.below(2) == 0 ? log_->base().index : LogIndex{}));
    ASSERT_TRUE(log_->fill_before(older.before, older.records));
    ASSERT_TRUE(model_.fill_before(older.before, older.records));
  }
  void replace() {
    const std::uint64_t first = between(log_->first(), log_->last());
    ASSERT_TRUE(log_->replace(piece(first, between(LogIndex{first}, log_->last()))));
  }
  void step() {
    const std::uint64_t choice = rng_.below(20);
    if (choice < 5 || log_->last() < log_->first()) return grow();
    if (choice < 11) return pack();
    if (choice < 13) return truncate();
    if (choice < 15) return replace();
    if (choice < 16) return rng_.below(3) == 0 ? restart() : drop();
    if (log_->base().index != LogIndex{}) fill();
  }
  void compare_at(LogIndex index) {
    const ReadBounds bounds{1 + rng_.below(600)};
    const auto read = log_->read(index, bounds), expected = model_.read(index, bounds);
    ASSERT_EQ(bool{read}, bool{expected}) << index.value();
    const std::vector<RecordPtr> none;
    ASSERT_EQ(serialised(read ? *read : none), serialised(expected ? *expected : none));
    const auto term = log_->term_at(index), expected_term = model_.term_at(index);
    ASSERT_EQ(term ? term->value() + 1 : 0, expected_term ? expected_term->value() + 1 : 0) << index.value();
    const auto at_ns = static_cast<std::int64_t>(index.value() * 10 + rng_.below(2));
    ASSERT_EQ(*log_->index_at(at_ns), *model_.index_at(at_ns));
  }

  MemoryLog model_;
  SeededRng rng_{static_cast<std::uint64_t>(GetParam())};
};

TEST_P(PackedLogModelTest, EveryResultIsThatOfALogInMemory) {
  for (int round = 0; round < 60; ++round) {
    ASSERT_NO_FATAL_FAILURE(step()) << round;
    ASSERT_NO_FATAL_FAILURE(reopen()) << round;
    ASSERT_EQ(log_->base(), model_.base());
    ASSERT_EQ(log_->last_digest(), model_.last_digest());
    for (const std::uint64_t index : {log_->base().index.value(), between(LogIndex{}, log_->last()) + 1})
      ASSERT_NO_FATAL_FAILURE(compare_at(LogIndex{index})) << round;
    ASSERT_EQ(serialised(read_all(*log_)), serialised(read_all(model_))) << round;
  }
}
INSTANTIATE_TEST_SUITE_P(Seeds, PackedLogModelTest, testing::Range(1, 7));

TEST_F(PackedLogTest, AScanGivesStepsOfTasksAndOtherRecordsInTheirOrder) {
  const auto line = [](std::uint64_t index, std::string_view id, std::string_view digest, bool is_step) {
    return std::to_string(index).append(id).append(digest).append(is_step ? "step" : "parsed");
  };
  std::vector<RecordPtr> records;
  std::vector<std::string> expected, scanned;
  for (int i = 0; i < 700; ++i) {
    auto record = std::make_shared<Record>(*maker_.make(2));
    const bool is_step = i % 100 != 50;
    if (is_step)
      for (Event& event : *record->mutable_events()) event.mutable_task_reaped();
    record->set_digest(chain_digest(i == 0 ? chain_start() : records.back()->digest(), *record));
    for (const Event& event : record->events())
      expected.push_back(line(record->index(), event.id(), record->digest(), is_step));
    records.push_back(std::move(record));
  }
  append(records);
  ASSERT_TRUE(log_->pack(LogIndex{2 * kBlockRecords}));
  const auto parsed = [&](const Record& record) {
    for (const Event& event : record.events())
      scanned.push_back(line(record.index(), event.id(), record.digest(), false));
  };
  const auto task_steps = [&](const TaskSteps& some) {
    for (const TaskStep& step : some.steps) scanned.push_back(line(step.head.index, step.id, step.digest, true));
  };
  for (const ReadBounds bounds : {ReadBounds{}, ReadBounds{.records_max = 90}, ReadBounds{.bytes_max = 5000}}) {
    scanned.clear();
    for (std::uint64_t from = 1; from <= records.size();) {
      const Result<std::size_t> count = log_->scan(LogIndex{from}, bounds, {parsed, task_steps});
      ASSERT_TRUE(count && *count > 0);
      from += *count;
      ASSERT_EQ(scanned.size(), 2 * (from - 1));
    }
    EXPECT_EQ(scanned, expected);
  }
}

TEST_F(PackedLogTest, OneCallPacksWholeBlocksAndABoundedNumberOfRecords) {
  append_and_pack(kPackedAtOnce + 1000, kPackedAtOnce + 1000);
  EXPECT_EQ(entry(kPackedAtOnce - 1), "");
  EXPECT_NE(entry(kPackedAtOnce + 1), "");
  reopen();
  ASSERT_TRUE(log_->pack(LogIndex{kPackedAtOnce + 2 * kBlockRecords - 1}));
  EXPECT_EQ(entry(kPackedAtOnce + 1), "");
  EXPECT_NE(entry(kPackedAtOnce + kBlockRecords + 1), "");
}

TEST_F(PackedLogTest, TheFileGrowsByAFractionOfWhatSingleRecordsNeed) {
  const auto growth = [&](bool packs) {
    const auto before = std::filesystem::file_size(path_ + "/data.mdb");
    for (int i = 0; i < 30; ++i) append_and_pack(1024, packs ? log_->last().value() : 0);
    return std::filesystem::file_size(path_ + "/data.mdb") - before;
  };
  const auto packed = growth(true);
  const unsigned factor = lmdb_page_bytes() == 4096 ? 4 : 3;  // more of a larger page stays unused
  EXPECT_LT(factor * packed, growth(false));
}

TEST_F(PackedLogTest, RecordsThatAreFilledInArePackedOnceThatWasAskedFor) {
  all_ = maker_.make_many(1500);
  AppendGroup restart;
  restart.restart_after = maker_.last();
  ASSERT_TRUE(log_->append(restart));
  ASSERT_TRUE(log_->pack(LogIndex{1000}));
  for (const HistoryPiece& older : {piece(901, 1500), piece(301, 900), piece(1, 300)})
    ASSERT_TRUE(log_->fill_before(older.before, older.records));
  EXPECT_EQ(format(), "skein log 3\n");
  EXPECT_EQ(entry(899), "");
  EXPECT_NE(entry(901), "");
  reopen();
  EXPECT_EQ(serialised(read_all(*log_)), serialised(all_));
}

TEST_F(PackedLogTest, AReadOfPackedRecordsKeepsItsBoundOfBytes) {
  append_and_pack(600, 0);
  const std::size_t singles = log_->read(LogIndex{200}, {1000, 20'000})->size();
  ASSERT_TRUE(log_->pack(LogIndex{600}));
  EXPECT_EQ(log_->read(LogIndex{200}, {1000, 20'000})->size(), singles);
  EXPECT_EQ(log_->read(LogIndex{200}, {1000, 1})->size(), 1U);
}

TEST_F(PackedLogTest, ReadersSeeEveryRecordWhileItIsPacked) {
  append(maker_.make_many(5000));
  std::atomic<bool> done = false;
  std::thread reader{[&] {
    do EXPECT_EQ(serialised(read_all(*log_, {100})), serialised(all_));
    while (!done);
  }};
  for (std::uint64_t upto = kBlockRecords; upto < 5000; upto += kBlockRecords) EXPECT_TRUE(log_->pack(LogIndex{upto}));
  done = true;
  reader.join();
}

TEST_F(PackedLogTest, TheFormatKeepsEarlierReleasesOutOnceThereAreBlocks) {
  append_and_pack(600, kBlockRecords - 1);
  EXPECT_EQ(format(), "skein log 1\n");
  {
    const auto journaled = open_journaled(directory_);
    ASSERT_TRUE(journaled->append(group_of({all_.emplace_back(maker_.make())})));
    ASSERT_TRUE(journaled->pack(LogIndex{600}));
    ASSERT_TRUE(journaled->copy_to(directory_.path("copy")));
    std::filesystem::copy(path_, directory_.path("killed"));
  }
  EXPECT_EQ(format(), "skein log 3\n");
  EXPECT_EQ(stored(directory_.path("copy"), "meta", "format"), "skein log 3\n");
  EXPECT_EQ(stored(directory_.path("killed"), "meta", "format"), "skein log 4\n");
  for (const char* name : {"copy", "killed"}) {
    LmdbLog::Options options = options_in(directory_);
    options.directory = directory_.path(name);
    EXPECT_EQ(serialised(read_all(**JournaledLog::open(options))), serialised(all_)) << name;
  }
}

TEST_F(PackedLogTest, ADamagedBlockIsNamedAndReplacedPieceByPiece) {
  append_and_pack(1200, 1024);
  std::string block = entry(512);
  block[block.size() / 2] ^= 1;
  set_entry(512, block);
  reopen();
  EXPECT_THAT(log_->verify(LogIndex{1}, {}).refusal().text,
              HasSubstr("at record 257: its block, which ends with record 512, cannot be decrypted"));
  for (const std::uint64_t index : {256U, 257U, 400U, 512U, 513U})
    EXPECT_EQ(bool{log_->term_at(LogIndex{index})}, index < 257 || index > 512) << index;
  EXPECT_EQ(log_->replace(piece(257, 400)).refusal().code, Errc::invalid) << "no intact record follows";
  ASSERT_TRUE(log_->replace(piece(401, 512)));
  reopen();
  EXPECT_THAT(log_->verify(LogIndex{1}, {}).refusal().text, HasSubstr("at record 257: it is missing"));
  ASSERT_TRUE(log_->replace(piece(257, 400)));
  reopen();
  EXPECT_EQ(serialised(read_all(*log_)), serialised(all_));
}

TEST_F(PackedLogTest, AMovedBlockIsNotRead) {
  append_and_pack(1200, 1024);
  set_entry(512, entry(768));
  reopen();
  EXPECT_THAT(log_->read(LogIndex{300}, {}).refusal().text, HasSubstr("cannot be decrypted"));
}

TEST_F(PackedLogTest, AMissingBlockKeepsTheLogFromOpening) {
  append_and_pack(1200, 1024);
  set_entry(512, "");
  EXPECT_THAT(LmdbLog::open(options_in(directory_)).refusal().text, HasSubstr("records before it are missing"));
}

// Somebody with the data key seals a block of other records, which is chained in itself.
TEST_F(PackedLogTest, ABlockOfAnotherHistoryBreaksTheChainAfterIt) {
  append_and_pack(1200, 1024);
  RecordMaker other{position(256)};
  std::vector<RecordPtr> records{other.make(2)};
  while (records.size() < kBlockRecords) records.push_back(other.make());
  const std::string block = pack_blocks(position(256).digest, records)->front().bytes;
  set_entry(512, log_->sealer().seal({"blocks", IntegerKey{LogIndex{512}}.bytes()}, block));
  reopen();
  EXPECT_THAT(log_->verify(LogIndex{1}, {}).refusal().text, HasSubstr("at record 513: the hash chain is broken"));
  EXPECT_THAT(log_->read(LogIndex{513}, {}).refusal().text, HasSubstr("at record 513: the hash chain is broken"));
}

TEST_F(PackedLogTest, ADamagedRecordIsNotPacked) {
  append(maker_.make_many(600));
  set_entry(100, std::string(100, 'x'));
  reopen();
  EXPECT_THAT(log_->pack(LogIndex{600}).refusal().text, HasSubstr("at record 100"));
  ASSERT_TRUE(log_->replace(piece(100, 100)));
  ASSERT_TRUE(log_->pack(LogIndex{600}));
  EXPECT_EQ(serialised(read_all(*log_)), serialised(all_));
}

TEST(RecordBlockTest, RecordsThatAreNotChainedAreNotPacked) {
  std::vector<RecordPtr> records = RecordMaker{}.make_many(3);
  records.erase(records.begin() + 1);
  EXPECT_FALSE(pack_blocks(chain_start(), records));
}

TEST(RecordBlockTest, ABlockEndsEarlyWhenItsRecordsAreLarge) {
  RecordMaker maker;
  const std::vector<RecordPtr> records{maker.make(), maker.make(1, kBlockBytesMax), maker.make()};
  const auto blocks = pack_blocks(chain_start(), records);
  ASSERT_TRUE(blocks);
  ASSERT_EQ(blocks->size(), 2U);
  EXPECT_EQ(blocks->front().end.index, LogIndex{2});
}

TEST(RecordBlockTest, ABlockThatIsCutOffIsRefused) {
  const std::string block = pack_blocks(chain_start(), RecordMaker{}.make_many(20))->front().bytes;
  for (std::size_t size = 0; size < block.size(); ++size) EXPECT_FALSE(RecordBlock::unpack(block.substr(0, size)));
}

TEST(RecordBlockTest, TheBlockThatTheFirstReleaseWithBlocksWroteIsRead) {
  const auto block = RecordBlock::unpack(file_bytes(SKEIN_TEST_DATA "/golden/block-v1.bin"));
  ASSERT_TRUE(block);
  const std::vector<RecordPtr> meant = golden_records();
  ASSERT_EQ(block->last().value(), meant.size());
  for (const RecordPtr& record : meant) EXPECT_EQ(block->digest(LogIndex{record->index()}), record->digest());
}

}  // namespace
}  // namespace skein
