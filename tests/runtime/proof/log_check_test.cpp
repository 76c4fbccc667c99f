// Damage on the disk by somebody without the data key: found by a process that may end, never by the one that serves.
#include "runtime/proof/log_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <cerrno>
#include <filesystem>
#include <fstream>

#include "events/store/chain.h"
#include "events/store/lmdb/lmdb_codec.h"
#include "runtime/proof/log_repair.h"
#include "tests/runtime/proof/audited_manager.h"
#include "tests/support/lmdb_page.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::size_t kDiskRecords = 900;
const std::size_t kPage = lmdb_page_bytes();
const std::size_t kDamagedMin = (std::size_t{140} << 10) / kPage;

std::string bytes_of(const std::string& path) {
  std::ifstream file{path, std::ios::binary};
  return {std::istreambuf_iterator<char>{file}, {}};
}

void write_bytes(const std::string& path, const std::string& bytes) {
  std::ofstream{path, std::ios::binary | std::ios::trunc} << bytes;
}

class LogCheckTest : public testing::Test {
 protected:
  void SetUp() override {
    AppendGroup group;
    for (int i = 0; i < 3; ++i) {
      Payload payload;
      payload.set_salt("salt");
      payload.set_data("secret " + std::to_string(i));
      payload.set_digest(payload_digest(payload.salt(), payload.data()));
      group.payloads.push_back(payload);
    }
    ASSERT_TRUE(manager_.log().append(group));
    View view;
    for (std::size_t i = 0; i < kDiskRecords / 2; ++i) view.apply(*history_[i]);
    ASSERT_TRUE(save_snapshot(manager_.log(), view.to_snapshot()));
    manager_.close();
  }
  Result<LogCheckReport> check(const LogWatch& watch = {}) {
    return check_log({manager_.directory("log"), LogIndex{1}, LogIndex{kDiskRecords}, true}, manager_.key(), watch);
  }

  static inline const std::vector<RecordPtr> history_ = make_history(kDiskRecords);
  std::vector<LogProgress> begun_;
  const LogWatch watch_{.progress = [this](const LogProgress& now) {
    if (now.done == 0) begun_.push_back(now);
  }};
  AuditedManager manager_{history_};
  const std::string data_ = manager_.directory("log/data.mdb");
};

TEST_F(LogCheckTest, ReadsRecordsPayloadsAndSnapshotsOfAWholeLog) {
  const auto report = check();
  ASSERT_TRUE(report) << report.refusal().text;
  EXPECT_EQ(report->last, LogIndex{kDiskRecords});
  EXPECT_EQ(report->payloads, 3U);
  EXPECT_EQ(report->snapshots, 1U);
}

TEST_F(LogCheckTest, TellsWhichStageItHasBegun) {
  const auto report = check(watch_);
  ASSERT_TRUE(report) << report.refusal().text;
  EXPECT_THAT(begun_, ElementsAre(LogProgress{"records", 0, kDiskRecords}, LogProgress{"payloads", 0, 3},
                                  LogProgress{"snapshots", 0, kDiskRecords}));
}

TEST_F(LogCheckTest, LeavesNoProcessWhenItsCallerStopsIt) {
  const auto report = check({.stopped = [] { return true; }});
  ASSERT_FALSE(report);
  EXPECT_EQ(report.refusal().code, Errc::unavailable);
  EXPECT_EQ(::waitpid(-1, nullptr, WNOHANG), -1);
  EXPECT_EQ(errno, ECHILD);
}

TEST_F(LogCheckTest, ReadsALogBesideTheManagerThatServesIt) {
  manager_.open();
  const auto verified = manager_.heads().verify(true, {});
  ASSERT_TRUE(verified) << verified.refusal().text;
  EXPECT_EQ(verified->records, kDiskRecords);
  EXPECT_EQ(verified->payloads, 3U);
}

TEST_F(LogCheckTest, CountsPayloadsInTheJournalOnce) {
  manager_.open();
  for (const char* data : {"new 0", "new 1", "new 2", "secret 0"}) {
    AppendGroup group;
    Payload& payload = group.payloads.emplace_back();
    payload.set_salt("salt");
    payload.set_data(data);
    payload.set_digest(payload_digest(payload.salt(), payload.data()));
    ASSERT_TRUE(manager_.log().append(group));
  }
  const auto verified = manager_.heads().verify(true, {});
  ASSERT_TRUE(verified) << verified.refusal().text;
  EXPECT_EQ(verified->payloads, 6U);
}

// One byte in the header or in the middle of each page. LMDB leaves old pages behind: damage there changes nothing.
TEST_F(LogCheckTest, EveryDamagedPageIsFoundOrOfNoConsequence) {
  const std::string whole = bytes_of(data_);
  std::size_t found = 0;
  for (std::size_t page = 2; page < whole.size() / kPage; ++page) {
    std::string damaged = whole;
    damaged[page * kPage + (page % 2 == 0 ? 10 + page % 6 : kPage - 300)] ^= 0x15;
    write_bytes(data_, damaged);
    const auto report = check();
    found += report ? 0 : 1;
    if (report) {
      EXPECT_EQ(report->last, LogIndex{kDiskRecords}) << page;
      EXPECT_EQ(report->payloads + report->snapshots, 4U) << page;
    } else {
      EXPECT_EQ(report.refusal().code, Errc::fault) << page << ": " << report.refusal().text;
    }
  }
  EXPECT_GE(found, kDamagedMin);
  write_bytes(data_, whole);
  EXPECT_TRUE(check());
}

// Whichever value of a record is damaged, the copies that replace it are checked against the records around it.
class LogRepairTest : public LogCheckTest {
 protected:
  // Seals values for these records that no key opens.
  void damage(std::uint64_t first, std::uint64_t last) {
    auto env = LmdbEnv::open(manager_.directory("log"), 0);
    ASSERT_TRUE(env);
    LmdbTxn txn;
    ASSERT_TRUE((*env)->begin_write(txn));
    const auto log = (*env)->database(txn, "log", MDB_INTEGERKEY);
    for (std::uint64_t index = first; index <= last; ++index)
      ASSERT_EQ(txn.put(*log, IntegerKey{LogIndex{index}}.bytes(), std::string(100, 'x')), 0);
    ASSERT_TRUE((*env)->commit(txn));
  }
  Result<std::uint64_t> repair(const CopySource& copies) {
    const auto damaged =
        find_damage({manager_.directory("log"), LogIndex{1}, LogIndex{kDiskRecords}}, manager_.key(), watch_);
    if (!damaged) return damaged.refusal();
    LmdbLog::Options options;
    options.directory = manager_.directory("log");
    options.data_key = manager_.key();
    const auto log = JournaledLog::open(options);
    return log ? repair_log(**log, *damaged, copies, watch_) : log.refusal();
  }
  static HistoryPiece piece(const std::vector<RecordPtr>& history, std::uint64_t upto, std::uint64_t count) {
    const std::uint64_t first = upto - std::min(upto, count) + 1;
    HistoryPiece piece{first == 1 ? log_start() : position_of(*history[first - 2]), {}};
    for (std::uint64_t index = first; index <= upto; ++index) piece.records.push_back(history[index - 1]);
    return piece;
  }
};

TEST_F(LogRepairTest, DamagedRecordsAreReplacedByCopies) {
  damage(1, 3);
  damage(200, 200);
  damage(310, 330);
  EXPECT_FALSE(check());
  const auto repaired = repair([](LogIndex upto) { return piece(history_, upto.value(), 8); });
  ASSERT_TRUE(repaired) << repaired.refusal().text;
  EXPECT_EQ(*repaired, 25U);
  EXPECT_THAT(begun_, ElementsAre(LogProgress{"search for damage", 0, kDiskRecords}, LogProgress{"repair", 0, 25}));
  const auto report = check();
  EXPECT_TRUE(report) << report.refusal().text;
}

TEST_F(LogRepairTest, RecordsOfAnotherHistoryAreRefused) {
  damage(200, 202);
  std::vector<RecordPtr> others;
  for (const RecordPtr& record : history_) {
    Record other = *record;
    other.mutable_origin()->set_principal("somebody else");
    others.push_back(std::make_shared<const Record>(std::move(other)));
  }
  others = chained_anew(others);
  const auto repaired = repair([&](LogIndex upto) { return piece(others, upto.value(), 8); });
  ASSERT_FALSE(repaired);
  EXPECT_EQ(repaired.refusal().code, Errc::invalid);
  EXPECT_THAT(check().refusal().text, HasSubstr("damaged at record 200"));
}

TEST_F(LogRepairTest, AWholeLogNeedsNoCopies) {
  const auto repaired = repair([](LogIndex) -> Result<HistoryPiece> { return Refusal{Errc::fault, "asked"}; });
  ASSERT_TRUE(repaired);
  EXPECT_EQ(*repaired, 0U);
}

TEST_F(LogCheckTest, ASnapshotThatIsNotTheFoldOfTheRecordsIsNamed) {
  manager_.open();
  View view;
  for (std::size_t i = 0; i < kDiskRecords / 3; ++i) view.apply(*history_[i]);
  Snapshot other = view.to_snapshot();  // good, but of an earlier moment
  other.set_index(kDiskRecords / 2);
  ASSERT_TRUE(save_snapshot(manager_.log(), other));
  manager_.close();
  EXPECT_THAT(check().refusal().text, HasSubstr("the snapshot at 450 is not the state"));
}

// The records before the newest snapshot of a quiet manager stay in its journal.
class NewestSnapshotTest : public LogCheckTest {
 protected:
  static constexpr std::size_t kLast = kDiskRecords + 5;

  Result<VerifiedLog> verify_with_state_after(std::size_t count) {
    const std::vector<RecordPtr> records = make_history(kLast);
    manager_.open();
    manager_.append({records.begin() + kDiskRecords, records.end()});
    View view;
    for (std::size_t i = 0; i < count; ++i) view.apply(*records[i]);
    Snapshot snapshot = view.to_snapshot();
    snapshot.set_index(kLast);
    EXPECT_TRUE(save_snapshot(manager_.log(), snapshot));
    EXPECT_EQ(manager_.log().store().last(), LogIndex{kDiskRecords});
    return manager_.heads().verify(true, {});
  }
};

TEST_F(NewestSnapshotTest, IsCounted) {
  const auto verified = verify_with_state_after(kLast);
  ASSERT_TRUE(verified) << verified.refusal().text;
  EXPECT_EQ(verified->records, kLast);
  EXPECT_EQ(verified->snapshots, 2U);
}

TEST_F(NewestSnapshotTest, IsNamedIfItIsWrong) {
  const auto verified = verify_with_state_after(kDiskRecords / 3);
  ASSERT_FALSE(verified);
  EXPECT_THAT(verified.refusal().text, HasSubstr("the snapshot at 905 is not the state"));
}

}  // namespace
}  // namespace skein
