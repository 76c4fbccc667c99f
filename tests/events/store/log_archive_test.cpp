// The archive of the log: its files, its folder, and reading it as a log.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "events/base/files.h"
#include "events/base/rng.h"
#include "events/store/archive/archive_folder.h"
#include "events/store/archive/archived_log.h"
#include "events/store/hidden_values.h"
#include "events/store/history_piece.h"
#include "tests/events/store/golden_records.h"
#include "tests/events/store/store_fixture.h"

namespace skein {
namespace {

using testing::HasSubstr;

constexpr std::uint64_t kFileRecords = 8;

std::string state_bytes_at(const LogPosition& position) {
  Snapshot state;
  state.set_index(position.index.value());
  state.set_record_digest(position.digest);
  return state.SerializeAsString();
}

// All golden records but the first.
std::string golden_archive() {
  const std::vector<RecordPtr> records = golden_records();
  LogArchiveHeader header{"cluster1", position_of(*records.front()), position_of(*records.back()), {}};
  header.tree.add(leaf_hash(records.front()->digest()));
  LogArchiveEncoder encoder{header, state_bytes_at(header.before)};
  for (const RecordPtr& record : std::span{records}.subspan(1)) encoder.add(*record);
  return std::move(encoder).finish();
}

std::string archive_of_one(const Record& record) {
  LogArchiveEncoder encoder{{"cluster1", log_start(), position_of(record), {}}, {}};
  encoder.add(record);
  return std::move(encoder).finish();
}

TEST(LogArchiveFile, VersionOneCanBeReadForEver) {
  const Result<LogArchiveContent> content = decode_log_archive(file_bytes(SKEIN_TEST_DATA "/golden/archive-v1.bin"));
  ASSERT_TRUE(content) << content.refusal().text;
  const std::vector<RecordPtr> meant = golden_records();
  ASSERT_EQ(content->records.size(), meant.size() - 1);
  for (std::size_t i = 1; i < meant.size(); ++i)
    EXPECT_EQ(content->records[i - 1]->SerializeAsString(), meant[i]->SerializeAsString()) << i;
  EXPECT_EQ(content->header.cluster_id, "cluster1");
  EXPECT_EQ(content->header.tree.root(), leaf_hash(meant.front()->digest()));
  EXPECT_EQ(content->state, state_bytes_at(position_of(*meant.front())));
}

TEST(LogArchiveFile, EveryChangedMissingOrAddedByteIsFound) {
  const std::string file = golden_archive();
  ASSERT_TRUE(decode_log_archive(file));
  for (std::size_t at = 0; at < file.size(); ++at) {
    std::string changed = file;
    changed[at] ^= 0x10;
    EXPECT_FALSE(decode_log_archive(changed)) << at;
    EXPECT_FALSE(decode_log_archive(std::string_view{file}.substr(0, at))) << at;
  }
  EXPECT_FALSE(decode_log_archive(file + '\0'));
  EXPECT_EQ(decode_log_archive("skein archive 2\n" + file.substr(16)).refusal().code, Errc::unimplemented);
}

TEST(LogArchiveFile, AChangedRecordWithGoodChecksumsBreaksTheChain) {
  Record record = *RecordMaker{}.make();
  record.mutable_origin()->set_principal("somebody else");
  EXPECT_THAT(decode_log_archive(archive_of_one(record)).refusal().text, HasSubstr("the hash chain is broken"));
}

TEST(LogArchiveFile, HasNoHiddenValueAndTheSameDigest) {
  Record record;
  record.set_index(1);
  record.add_events()->mutable_service_created()->mutable_spec()->mutable_task()->mutable_container()->add_env(
      "PASSWORD=swordfish");
  SeededRng rng{1};
  add_value_digests(record, "key", rng);
  record.set_digest(chain_digest(chain_start(), record));
  const Result<LogArchiveContent> content = decode_log_archive(archive_of_one(record));
  ASSERT_TRUE(content) << content.refusal().text;
  EXPECT_EQ(content->records[0]->digest(), record.digest());
  EXPECT_THAT(content->records[0]->SerializeAsString(),
              testing::AllOf(HasSubstr("PASSWORD=hidden:"), testing::Not(HasSubstr("swordfish"))));
}

TEST(LogArchiveFile, ARecordMayBeLargerThanAFrame) {
  const RecordPtr record = RecordMaker{}.make(1, std::size_t{9} << 20);
  const Result<LogArchiveContent> content = decode_log_archive(archive_of_one(*record));
  ASSERT_TRUE(content) << content.refusal().text;
  EXPECT_TRUE(content->records[0]->SerializeAsString() == record->SerializeAsString());
}

class LogArchiveFolder : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(log_.append(group_of(records_))); }

  Result<Digests> archive(std::uint64_t number, const EventLog& log, bool with_state = true) {
    RootHasher tree;
    const LogIndex before{number * kFileRecords};
    CHECK(each_record(log, {}, before, [&tree](const Record& record) { tree.add(leaf_hash(record.digest())); }));
    return archive_records(log, place_, tree, kFileRecords, [&](bool follows) -> Result<std::string> {
      return follows || number == 0 || !with_state ? "" : state_bytes_at(*position_in(log, before));
    });
  }
  Result<Digests> archive(std::uint64_t number) { return archive(number, log_); }
  std::vector<std::string> paths() const { return *log_archive_paths(scratch_.path("cluster1")); }

  const ScratchDirectory scratch_;
  LogArchiveLocation place_{scratch_.path(), "cluster1", "node1"};
  const std::vector<RecordPtr> records_ = RecordMaker{}.make_many(6 * kFileRecords);
  MemoryLog log_;
};

TEST_F(LogArchiveFolder, OnlyItsOwnerCanReadIt) {
  using std::filesystem::perms;
  ASSERT_TRUE(archive(0));
  EXPECT_EQ(std::filesystem::status(paths().at(0)).permissions(), perms::owner_read | perms::owner_write);
  EXPECT_EQ(std::filesystem::status(scratch_.path("cluster1")).permissions(), perms::owner_all);
}

TEST_F(LogArchiveFolder, IsNotCreated) {
  place_.folder = scratch_.path("not-mounted");
  EXPECT_THAT(archive(0).refusal().text, HasSubstr("not-mounted: No such file or directory"));
  EXPECT_FALSE(std::filesystem::exists(place_.folder));
}

TEST_F(LogArchiveFolder, AnIntactFileIsKeptAndADamagedOneReplaced) {
  ASSERT_TRUE(archive(0));
  const std::string path = paths().at(0), bytes = file_bytes(path);
  std::filesystem::create_hard_link(path, scratch_.path("link"));
  place_.writer = "node2";
  ASSERT_TRUE(archive(0));
  EXPECT_TRUE(std::filesystem::equivalent(path, scratch_.path("link")));
  std::filesystem::resize_file(path, bytes.size() - 1);
  ASSERT_TRUE(replace_file(scratch_.path("cluster1/.node2"), "what a crash has left"));
  ASSERT_TRUE(archive(0));
  EXPECT_EQ(file_bytes(path), bytes);
  EXPECT_FALSE(std::filesystem::exists(scratch_.path("cluster1/.node2")));
}

TEST_F(LogArchiveFolder, AFileOfANewerFormatIsNotReplaced) {
  ASSERT_TRUE(archive(0));
  ASSERT_TRUE(replace_file(paths().at(0), "skein archive 2\n"));
  EXPECT_EQ(archive(0).refusal().code, Errc::unimplemented);
  EXPECT_EQ(file_bytes(paths().at(0)), "skein archive 2\n");
}

TEST_F(LogArchiveFolder, AnotherHistoryOverwritesNothingAndIsNotReadAsTheSame) {
  MemoryLog restored;
  std::vector<RecordPtr> records{records_.begin(), records_.begin() + kFileRecords + 1};
  RecordMaker maker{position_of(*records.back())};
  maker.set_term(9);
  for (RecordPtr& record : maker.make_many(kFileRecords)) records.push_back(std::move(record));
  ASSERT_TRUE(restored.append(group_of(records)));
  const Result<Digests> own = archive(1), other = archive(1, restored);
  ASSERT_TRUE(own && other);
  EXPECT_EQ(paths().size(), 2U);
  EXPECT_THAT(ArchivedLog::open(scratch_.path()).refusal().text, HasSubstr("a restored backup"));
  for (const Digests& leaves : {*own, *other})
    EXPECT_EQ(*archived_leaves(place_, LogIndex{kFileRecords + 1}, root_over(leaves)), leaves);
}

TEST_F(LogArchiveFolder, ReadsAsTheLogDidAndNamesWhatIsMissing) {
  for (const std::uint64_t number : {1U, 2U, 4U}) ASSERT_TRUE(archive(number));
  const auto opened = ArchivedLog::open(scratch_.path());
  ASSERT_TRUE(opened) << opened.refusal().text;
  const ArchivedLog& archived = **opened;
  for (const RecordPtr& record : records_) {
    const std::uint64_t number = (record->index() - 1) / kFileRecords;
    const auto read = archived.read(LogIndex{record->index()}, {1, 1});
    if (number == 0 || number == 3) {
      EXPECT_THAT(read.refusal().text, HasSubstr(number == 0 ? "begins with record 9" : "lacks the records 25 to 32"));
    } else if (number == 5) {
      EXPECT_TRUE(read->empty());
    } else {
      EXPECT_EQ(read->at(0)->SerializeAsString(), record->SerializeAsString());
      EXPECT_EQ((*archived.snapshot_before(LogIndex{record->index()}))->index(), number == 4 ? 32U : 8U);
      if (record->index() != 24) {
        EXPECT_EQ(*archived.index_at(record->at_ns()), *log_.index_at(record->at_ns()));
      }
    }
  }
  EXPECT_FALSE(archived.snapshot_before(LogIndex{30}));
  EXPECT_FALSE(archived.index_at(records_[27]->at_ns()));
  EXPECT_EQ(archived.runs().size(), 2U);
}

TEST_F(LogArchiveFolder, GivesTheRootsOfHeadsWithinItAlthoughOlderFilesAreMissing) {
  for (const std::uint64_t number : {2U, 3U}) ASSERT_TRUE(archive(number, log_, false));
  const auto archived = *ArchivedLog::open(scratch_.path("cluster1"));
  const auto roots = archived->verify_all({3, 19, 32, 33}, {});
  ASSERT_TRUE(roots) << roots.refusal().text;
  Digests leaves;
  for (const RecordPtr& record : records_) leaves.push_back(leaf_hash(record->digest()));
  EXPECT_EQ(*roots, (std::map<std::uint64_t, Digest>{{19, root_over(std::span{leaves}.first(19))},
                                                     {32, root_over(std::span{leaves}.first(32))}}));
  EXPECT_THAT(archived->snapshot_before(LogIndex{20}).refusal().text, HasSubstr("needs older files"));
}

}  // namespace
}  // namespace skein
