#include "actors/plan/node/restore_rules.h"

#include <gtest/gtest.h>

#include "events/base/epoch.h"

namespace skein::plan {
namespace {

TEST(RestoreRules, NoClockMakesARestoreStartAnEpoch) {
  const Term backup{next_epoch(Term{}).value() + 7};
  Term before = backup;
  for (const std::int64_t year : {1970, 2027, 2035, 2200}) {
    const Term term = term_after_restore(backup, WallTime{(year - 1970) * 365 * 86'400 * kSecondNs});
    EXPECT_EQ(epoch_of(term), epoch_of(backup)) << year;
    EXPECT_GT(term, before) << year;
    before = term;
  }
}

TEST(RestoreRules, OnlyWorkersOfTheBackupsEpochAreServedAndOnlyOutsideADrill) {
  const Term old{5}, since{70'000}, own{70'001}, later = next_epoch(since);
  const RestoreStatus unconfirmed{RestoreMode::unconfirmed, since, false}, drill{RestoreMode::drill, since, false};
  EXPECT_TRUE(may_call_restored(unconfirmed, false, old));
  EXPECT_TRUE(may_call_restored(unconfirmed, false, Term{})) << "a certificate of release 0.1";
  EXPECT_FALSE(may_call_restored(unconfirmed, true, old));
  for (const bool is_manager : {false, true}) {
    EXPECT_FALSE(may_call_restored(unconfirmed, is_manager, later));
    EXPECT_FALSE(may_call_restored(drill, is_manager, later));
    EXPECT_EQ(may_call_restored(drill, is_manager, old).refusal().code, Errc::unavailable) << "not: removed";
    EXPECT_TRUE(may_call_restored(drill, is_manager, own));
    EXPECT_TRUE(may_call_restored(unconfirmed, is_manager, own));
  }
}

}  // namespace
}  // namespace skein::plan
