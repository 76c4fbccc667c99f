// Signed heads and claims of a manager's log, and what becomes of them when somebody rewrites it who has the data key.
#include "runtime/proof/log_heads.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "events/base/files.h"
#include "events/proof/claim.h"
#include "tests/runtime/proof/audited_manager.h"

namespace skein {
namespace {

using testing::HasSubstr;

constexpr std::size_t kRecords = 9000;  // two whole segments and a part of one
constexpr std::size_t kThen = 5000;     // when the head was kept

SignedNote note_of(const SignedLogHead& head) { return *SignedNote::parse(head.checkpoint); }

TreeHead plain_head(const std::vector<RecordPtr>& records) {
  RootHasher hasher;
  for (const RecordPtr& record : records) hasher.add(leaf_hash(record->digest()));
  return {hasher.size(), hasher.root()};
}

class LogHeadsTest : public testing::Test {
 protected:
  // The head is kept, then the log grows.
  void SetUp() override {
    manager_ = std::make_unique<AuditedManager>(std::vector<RecordPtr>{history_.begin(), history_.begin() + kThen});
    const auto head = manager_->heads().sign_head();
    ASSERT_TRUE(head) << head.refusal().text;
    held_ = note_of(*head);
    manager_->append({history_.begin() + kThen, history_.end()});
  }
  Result<CheckedClaim> claim_and_check(const std::vector<LogIndex>& records) {
    const Result<Claim> claim = manager_->heads().prove(records, {kThen});
    if (!claim) return claim.refusal();
    return check_claim(*claim_from_json(claim_to_json(*claim)), {held_});
  }

  static inline const std::vector<RecordPtr> history_ = make_history(kRecords);
  std::unique_ptr<AuditedManager> manager_;
  SignedNote held_;
};

TEST_F(LogHeadsTest, AHeadIsThatOfThePlainTreeOverAllDigests) {
  EXPECT_EQ(Checkpoint::parse(held_.text)->head, plain_head({history_.begin(), history_.begin() + kThen}));
  const auto now = manager_->heads().sign_head();
  ASSERT_TRUE(now);
  EXPECT_EQ(Checkpoint::parse(note_of(*now).text)->head, plain_head(history_));
  manager_->close();
  manager_->open();
  const auto later = manager_->heads().sign_head();
  ASSERT_TRUE(later);
  EXPECT_EQ(later->checkpoint, now->checkpoint);  // same key, same time
}

TEST_F(LogHeadsTest, AClaimHoldsTheRecordsAndComparesTheHeadThatWasKept) {
  const auto checked = claim_and_check({LogIndex{1}, LogIndex{4096}, LogIndex{4097}, LogIndex{kRecords}});
  ASSERT_TRUE(checked) << checked.refusal().text;
  ASSERT_EQ(checked->records.size(), 4U);
  EXPECT_EQ(checked->records[2].SerializeAsString(), history_[4096]->SerializeAsString());
  EXPECT_EQ(checked->extended.front().size, kThen);
  EXPECT_EQ(checked->signers.size(), 1U);
  EXPECT_EQ(claim_and_check({LogIndex{kRecords + 1}}).refusal().code, Errc::not_found);
}

TEST_F(LogHeadsTest, TheLastHeadProvesWhatItCoversAndNothingNewIsSigned) {
  const std::string before = read_text(manager_->directory("heads"));
  for (const bool restarted : {false, true}) {
    if (restarted) {
      manager_->close();
      manager_->open();
    }
    const auto head = manager_->heads().last_head();
    ASSERT_TRUE(head) << head.refusal().text;
    EXPECT_EQ(note_of(*head).text, held_.text);
    const auto claim = manager_->heads().prove_by_last_head({LogIndex{1}, LogIndex{kThen}});
    ASSERT_TRUE(claim) << claim.refusal().text;
    const auto checked = check_claim(*claim, {held_});
    ASSERT_TRUE(checked) << checked.refusal().text;
    EXPECT_EQ(checked->records.size(), 2U);
    EXPECT_EQ(manager_->heads().prove_by_last_head({LogIndex{kThen + 1}}).refusal().code, Errc::not_found);
  }
  EXPECT_EQ(read_text(manager_->directory("heads")), before);
}

TEST_F(LogHeadsTest, SignsNoHeadOfAnotherHistory) {
  Checkpoint other = *Checkpoint::parse(held_.text);
  EXPECT_TRUE(manager_->heads().cosign(other.text()));
  other.head.root[0] ^= 1;
  EXPECT_EQ(manager_->heads().cosign(other.text()).refusal().code, Errc::conflict);
  other = *Checkpoint::parse(held_.text);
  EXPECT_EQ(manager_->heads().cosign(other.text() + "more\n").refusal().code, Errc::invalid);
  other.origin = "skein/other";
  EXPECT_EQ(manager_->heads().cosign(other.text()).refusal().code, Errc::invalid);
}

// What somebody can do who has the data key: any history whose chain verifies.
std::vector<std::vector<RecordPtr>> rewritten(const std::vector<RecordPtr>& records) {
  const auto changed = [&](auto change) {
    std::vector<RecordPtr> copy = records;
    change(copy);
    return chained_anew(copy);
  };
  const auto edit = [](RecordPtr& record, auto change) {
    auto copy = std::make_shared<Record>(*record);
    change(*copy);
    record = std::move(copy);
  };
  return {
      changed([&](auto& all) {
        edit(all[99], [](Record& record) { record.mutable_origin()->set_principal("somebody else"); });
      }),
      changed([&](auto& all) { edit(all[0], [](Record& record) { record.mutable_origin()->set_node_id("x"); }); }),
      changed([&](auto& all) {
        edit(all[kThen - 1], [](Record& record) { record.mutable_origin()->set_command_id("x"); });
      }),
      changed([&](auto& all) { edit(all[4200], [](Record& record) { record.mutable_origin()->set_via("x"); }); }),
      changed([&](auto& all) { edit(all[2000], [](Record& record) { record.mutable_origin()->set_cause_index(1); }); }),
  };
}

TEST_F(LogHeadsTest, WhoeverRewritesTheLogIsFoundByTheManagerAndByEveryHolderOfAHead) {
  for (const std::vector<RecordPtr>& records : rewritten(history_)) {
    manager_->replace_log(records, false);
    const auto verified = manager_->heads().verify(false, {});
    ASSERT_FALSE(verified);
    EXPECT_EQ(verified.refusal().code, Errc::conflict) << verified.refusal().text;
    EXPECT_EQ(manager_->heads().sign_head().refusal().code, Errc::conflict);
    manager_->replace_log(records, true);  // the manager has forgotten what it signed
    ASSERT_TRUE(manager_->heads().verify(false, {}));
    const auto checked = claim_and_check({LogIndex{100}});
    ASSERT_FALSE(checked);
    EXPECT_THAT(checked.refusal().text, HasSubstr("log was changed"));
  }
}

TEST_F(LogHeadsTest, ALogThatWasCutShortSignsNothingAndProvesNothingToTheHolder) {
  const std::vector<RecordPtr> shorter{history_.begin(), history_.begin() + kThen - 1};
  manager_->replace_log(shorter, false);
  EXPECT_THAT(manager_->heads().sign_head().refusal().text, HasSubstr("has signed a head of 5000 records"));
  manager_->replace_log(shorter, true);
  EXPECT_EQ(claim_and_check({LogIndex{1}}).refusal().code, Errc::failed_precondition);
}

}  // namespace
}  // namespace skein
