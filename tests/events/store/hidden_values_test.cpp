// Values that may be passwords: what readers and claims get of a record, and that the chain still covers every byte.
#include "events/store/hidden_values.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "events/base/check.h"
#include "events/domain/erased_values.h"
#include "events/store/chain.h"
#include "tests/events/store/store_fixture.h"

namespace skein {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr std::string_view kValueKey = "0123456789abcdef0123456789abcdef";

Record record_with_values() {
  Record record;
  CHECK(google::protobuf::TextFormat::ParseFromString(R"(
    events { id: "s1" service_created { spec { name: "db" task {
      container { image: "pg:16" env: ["PASSWORD=s3cret-env", "INHERITED", "PW: s3cret", "URL db://u:s3cret@h?a=1"]
                  command: "s3cret-command" args: "s3cret-arg"
                  mounts { volume_options { key: "o" value: "s3cret-mount" } }
                  healthcheck { test: ["CMD", "s3cret-test"] } }
      log_driver { name: "gelf" options { key: "token" value: "s3cret-log" } } } } } }
    events { id: "c1" cluster_spec_changed { spec {
      default_log_driver { options { key: "token" value: "s3cret-default" } } } } }
    events { id: "t1" task_failure_described { health_output: "s3cret-health" output { text: "s3cret-line" } } })",
                                                      &record));
  return record;
}

Record as_the_leader_writes(Record record, std::uint64_t seed = 1) {
  SeededRng rng{seed};
  add_value_digests(record, kValueKey, rng);
  return record;
}

ContainerSpec& container_in(Record& record) {
  return *record.mutable_events(0)->mutable_service_created()->mutable_spec()->mutable_task()->mutable_container();
}

TEST(HiddenValuesTest, ReadersGetNamesAndKeyedDigests) {
  Record record = as_the_leader_writes(record_with_values());
  hide_values(record, kValueKey);
  EXPECT_THAT(record.SerializeAsString(), Not(HasSubstr("s3cret")));
  EXPECT_FALSE(record.has_hidden()) << "with the salt, guesses could be tested against the commitment";
  // printf '2 8 dbPASSWORDs3cret-env' | openssl dgst -sha256 -hmac 0123456789abcdef0123456789abcdef
  EXPECT_THAT(container_in(record).env(), testing::ElementsAre("PASSWORD=hidden:f41cd54dab9e5b07", "INHERITED",
                                                               HasSubstr("hidden:"), HasSubstr("hidden:")));
  EXPECT_EQ(container_in(record).healthcheck().test(0), "CMD");
  EXPECT_EQ(container_in(record).image(), "pg:16");
}

TEST(HiddenValuesTest, WithoutAKeyThereIsNoDigest) {
  Record record = record_with_values();
  hide_values(record, "");
  EXPECT_EQ(container_in(record).env(0), "PASSWORD=hidden");
}

TEST(HiddenValuesTest, TheHashedBytesShowWhatReadersGet) {
  const Record stored = as_the_leader_writes(record_with_values());
  Record proven, read = stored;
  ASSERT_TRUE(proven.ParseFromString(hashed_bytes(stored)));
  EXPECT_THAT(hashed_bytes(stored), Not(HasSubstr("s3cret")));
  EXPECT_THAT(hashed_bytes(stored), Not(HasSubstr(stored.hidden().salt())));
  const Digest by_a_verifier = sha256(chain_start(), hashed_bytes(stored));
  EXPECT_EQ(chain_digest(chain_start(), stored), view(by_a_verifier));
  hide_values(read, kValueKey);
  proven.clear_hidden();
  EXPECT_EQ(proven.DebugString(), read.DebugString());
}

TEST(HiddenValuesTest, EveryStoredByteIsCoveredByTheChain) {
  std::string bytes;
  append_canonical(as_the_leader_writes(record_with_values()), bytes);
  const Digest whole = record_digest(chain_start(), bytes);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::string changed = bytes;
    changed[at] ^= 1;
    EXPECT_NE(record_digest(chain_start(), changed), whole) << "byte " << at;
  }
}

TEST(HiddenValuesTest, ARecordCannotBeReplacedByItsPublicForm) {
  const Record stored = as_the_leader_writes(record_with_values());
  EXPECT_NE(view(record_digest(chain_start(), hashed_bytes(stored))), chain_digest(chain_start(), stored));
}

Record record_with_label_and_error() {
  Record record;
  CHECK(google::protobuf::TextFormat::ParseFromString(R"(
    events { id: "s1" service_created { spec { name: "db" labels { key: "url" value: "s3cret-label" }
                                               task { container { env: "PASSWORD=s3cret-env" } } } } }
    events { id: "t1" task_observed { status { state: TASK_FAILED error: "exec: s3cret-error" } } })",
                                                      &record));
  return record;
}

TEST(HiddenValuesTest, LabelsAndErrorsAreLeftOutOfTheChainAndErased) {
  const Record stored = as_the_leader_writes(record_with_label_and_error());
  EXPECT_FALSE(has_chained_values(stored));
  const Record erased = *erased_form(stored, LogIndex{9});
  EXPECT_THAT(erased.SerializeAsString(), Not(HasSubstr("s3cret")));
  EXPECT_EQ(chain_digest(chain_start(), erased), chain_digest(chain_start(), stored));
  const Record folded = *with_erased_specs(erased);
  EXPECT_EQ(folded.events(0).service_created().spec().labels(0).value(), "erased");
  EXPECT_EQ(folded.events(1).task_observed().status().error(), "erased");
}

TEST(HiddenValuesTest, TheChainCoversLabelsAndErrorsOfRelease03ButReadersDoNotGetThem) {
  Record stored = record_with_label_and_error();
  SeededRng rng{1};
  add_value_digests(stored, kValueKey, rng, ValueEdition::first);
  EXPECT_TRUE(has_chained_values(stored));
  EXPECT_THAT(hashed_bytes(stored),
              testing::AllOf(HasSubstr("s3cret-label"), HasSubstr("s3cret-error"), Not(HasSubstr("s3cret-env"))));
  for (Record read : {stored, *erased_form(stored, LogIndex{9})}) {
    hide_values(read, kValueKey);
    EXPECT_THAT(read.SerializeAsString(), Not(HasSubstr("s3cret")));
    EXPECT_EQ(container_in(read).env(0), "PASSWORD=hidden:f41cd54dab9e5b07");
  }
}

TEST(HiddenValuesTest, RecordsComeBackWholeFromAPackedLog) {
  const ScratchDirectory directory;
  std::vector<RecordPtr> records;
  std::string previous = chain_start();
  for (std::uint64_t index = 1; index <= 600; ++index) {
    Record record = index % 3 == 0 ? record_with_values() : as_the_leader_writes(record_with_values(), index);
    record.set_index(index);
    record.set_term(1);
    record.set_digest(previous = chain_digest(previous, record));
    records.push_back(std::make_shared<Record>(std::move(record)));
  }
  {
    const auto log = open_lmdb(directory);
    ASSERT_TRUE(log->append(group_of(records)));
    ASSERT_TRUE(log->pack(LogIndex{512}));
  }
  const auto log = open_lmdb(directory);
  EXPECT_TRUE(log->verify(LogIndex{1}, {}));
  const std::vector<RecordPtr> read = read_all(*log);
  ASSERT_EQ(read.size(), records.size());
  for (std::size_t at = 0; at < read.size(); ++at)
    ASSERT_EQ(read[at]->SerializeAsString(), records[at]->SerializeAsString()) << at;
}

}  // namespace
}  // namespace skein
