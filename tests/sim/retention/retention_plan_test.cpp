// Which records the leader proposes to drop, and when the cluster's aggregate accepts that.
#include "actors/manager/retention/retention_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "events/domain/log_retention.h"
#include "events/domain/settings.h"

namespace skein {
namespace {

class RetentionPlan : public testing::Test {
 protected:
  void set(const std::string& name, const std::string& value) {
    SettingChanged changed;
    changed.set_name(name);
    changed.set_value(value);
    settings::evolve(*cluster_.mutable_spec(), changed);
  }
  void tag(const std::string& name, std::uint64_t index) {
    Tag& tag = *cluster_.add_tags();
    tag.set_name(name);
    tag.set_index(index);
  }
  static RecordsDropped dropping(std::uint64_t first, std::uint64_t last, const std::string& archive = {}) {
    RecordsDropped dropped;
    dropped.set_first_index(first);
    dropped.set_last_index(last);
    dropped.set_archive(archive);
    return dropped;
  }
  DropPlan plan(const LogMeasure& log) const { return plan_drop(cluster_, log, {}); }

  Cluster cluster_;
};

TEST_F(RetentionPlan, DropsNothingByDefault) {
  settings::set_recommended(*cluster_.mutable_spec());
  EXPECT_EQ(plan({1'000'000, 1'000'000, std::uint64_t{1} << 40}).last, 0U);
}

TEST_F(RetentionPlan, DropsOnlyWholeSpansOfOldRecordsAndBoundsAStep) {
  set("log.keep-age", "7d");
  EXPECT_EQ(plan({1'000'000, 4095}).last, 0U);
  EXPECT_EQ(plan({1'000'000, 8193}).last, 8192U);
  EXPECT_EQ(plan({1'000'000, 900'000}).last, 32 * 4096U);
  EXPECT_EQ(plan({1'000'000, 900'000}).held_by, "");
}

TEST_F(RetentionPlan, KeepsTheNewestRecordsTheOldestTagAndAllDuringARevert) {
  set("log.keep-age", "1s");
  EXPECT_EQ(plan({14'095, 14'095}).last, 0U);
  EXPECT_EQ(plan({14'096, 14'096}).last, 4096U);
  EXPECT_EQ(plan({14'096, 14'096}).held_by, "the minimum of 10000 records");
  tag("a", 20'000);
  tag("b", 8192);
  EXPECT_EQ(plan({90'000, 90'000}).last, 8192U);
  EXPECT_EQ(plan({90'000, 90'000}).held_by, "the tag b");
  cluster_.mutable_revert()->set_id("r");
  EXPECT_EQ(plan({90'000, 90'000}).last, 0U);
}

TEST_F(RetentionPlan, ApproachesASizeInSmallSteps) {
  set("log.keep-size", "1MiB");
  EXPECT_EQ(plan({1'000'000, 0, 1 << 20}).last, 0U);
  EXPECT_EQ(plan({1'000'000, 0, (1 << 20) + 1}).last, 4096U);
  EXPECT_EQ(plan({1'000'000, 0, 1 << 30}).last, 15 * 4096U);
  EXPECT_EQ(plan({1'000'000, 0, 1 << 30}).setting, "log.keep-size");
}

TEST_F(RetentionPlan, AProposalIsRefusedIfTheClusterHasChangedSince) {
  set("log.keep-age", "1s");
  const log_retention::Settings planned = log_retention::settings_of(cluster_);
  const Cluster before = cluster_;
  const auto accepted = [&] { return bool{log_retention::decide(cluster_, dropping(1, 8192), planned)}; };
  EXPECT_TRUE(accepted());
  for (const auto& [name, value] :
       {std::pair{"log.archive", "/a"}, std::pair{"log.keep-age", "off"}, std::pair{"log.keep-age", "7d"}}) {
    set(name, value);
    EXPECT_FALSE(accepted()) << name << " " << value;
    cluster_ = before;
  }
  tag("at-the-new-beginning", 8192);
  EXPECT_TRUE(accepted());
  tag("before-it", 8191);
  EXPECT_FALSE(accepted());
  cluster_ = before;
  cluster_.mutable_revert()->set_id("r");
  EXPECT_FALSE(accepted());
  cluster_ = before;
  log_retention::evolve(cluster_, dropping(1, 4096));
  EXPECT_FALSE(accepted());
}

TEST_F(RetentionPlan, TheRefusalNamesTheFirstRecordAndWhatTheArchiveHas) {
  log_retention::evolve(cluster_, dropping(1, 10));
  EXPECT_THAT(log_retention::refusal(cluster_).text,
              testing::MatchesRegex(".*begins with record 11;.*without an archive"));
  log_retention::evolve(cluster_, dropping(11, 20, "/a"));
  log_retention::evolve(cluster_, dropping(21, 30, "/a"));
  log_retention::evolve(cluster_, dropping(31, 40));
  EXPECT_THAT(log_retention::refusal(cluster_).text,
              testing::MatchesRegex(".*begins with record 41;.*The archive /a has the records 11 to 30.*"));
}

}  // namespace
}  // namespace skein
