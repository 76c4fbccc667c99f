// Moments as people type them, on a machine one hour east of Greenwich.
#include <gmock/gmock.h>

#include <cstdlib>
#include <ctime>
#include <map>

#include "runtime/event_stream/moment.h"

namespace skein {
namespace {

using testing::HasSubstr;

class MomentTime : public testing::Test {
 protected:
  MomentTime() { zone("XST-1"); }
  ~MomentTime() override { zone("UTC0"); }
  static void zone(const char* name) {
    ::setenv("TZ", name, 1);
    ::tzset();
  }
  // In UTC, to the second or as far as there is a fraction.
  std::string at(const std::string& typed, Bound bound = Bound::from) const {
    const auto moment = parse_moment(typed, kNow, bound);
    if (!moment) return moment.refusal().text;
    if (const auto* index = std::get_if<LogIndex>(&*moment)) return "index " + std::to_string(index->value());
    std::string text = rfc3339(std::get<WallTime>(*moment)).substr(0, 29);
    text.erase(text.find_last_not_of('0') + 1);
    return text.ends_with('.') ? text.substr(0, 19) : text;
  }
  const WallTime kNow = *parse_rfc3339("2026-12-22T00:30:00Z");  // 01:30 here
};

TEST_F(MomentTime, AgesCountBackFromNow) {
  EXPECT_EQ(at("10m"), "2026-12-22T00:20:00");
  EXPECT_EQ(at("1h30m"), "2026-12-21T23:00:00");
  EXPECT_EQ(at("1.5h"), "2026-12-21T23:00:00");
  EXPECT_EQ(at("10 minutes ago"), "2026-12-22T00:20:00");
  EXPECT_EQ(at("1 hour 20 mins ago"), "2026-12-21T23:10:00");
  EXPECT_EQ(at("an hour ago"), "2026-12-21T23:30:00");
  EXPECT_EQ(at("2 days"), "2026-12-20T00:30:00");
  EXPECT_EQ(at("0s"), "2026-12-22T00:30:00");
  EXPECT_EQ(at("now"), "2026-12-22T00:30:00");
}

TEST_F(MomentTime, ClocksAreLocalUnlessAZoneIsNamed) {
  EXPECT_EQ(at("2026-12-22 00:10"), "2026-12-21T23:10:00");
  EXPECT_EQ(at("2026-12-22T00:10:05Z"), "2026-12-22T00:10:05");
  EXPECT_EQ(at("2026-12-22T01:10:05+02:00"), "2026-12-21T23:10:05");
  EXPECT_EQ(at("01:26"), "2026-12-22T00:26:00");
  EXPECT_EQ(at("00:26Z"), "2026-12-22T00:26:00");
  EXPECT_EQ(at("yesterday 14:00"), "2026-12-21T13:00:00");
  EXPECT_EQ(at("Yesterday"), "2026-12-20T23:00:00");
  EXPECT_EQ(at("2026-12-21"), "2026-12-20T23:00:00");
}

TEST_F(MomentTime, WhatLogTailPrintsIsRead) {
  EXPECT_EQ(at("2026-12-22 00:10:05.082Z"), "2026-12-22T00:10:05.082");
  EXPECT_EQ(at("12-22 00:10:05Z"), "2026-12-22T00:10:05");
}

TEST_F(MomentTime, APrintedTimeIncludesAllThatIsPrintedSo) {
  for (const Bound bound : {Bound::at, Bound::to}) {
    EXPECT_EQ(at("2026-12-22 00:10:05.082Z", bound), "2026-12-22T00:10:05.082999999");
    EXPECT_EQ(at("12-22 00:10:05Z", bound), "2026-12-22T00:10:05.999999999");
    EXPECT_EQ(at("2026-12-22 00:10:05.08 +0000 utc", bound), "2026-12-22T00:10:05.089999999");
    EXPECT_EQ(at("2026-12-22T00:10:05.000000123Z", bound), "2026-12-22T00:10:05.000000123");
    EXPECT_EQ(at("2026-12-22T00:10:05Z", bound), "2026-12-22T00:10:05");
    EXPECT_EQ(at("01:10", bound), "2026-12-22T00:10:00");
  }
  EXPECT_EQ(at("12-22 00:30:00Z", Bound::at), "2026-12-22T00:30:00") << "the rest of that second is still to come";
}

TEST_F(MomentTime, OtherWordsAreLeftToTags) {
  for (const char* typed : {"12", "now", "Today", "10m", "02-29", "2999-01-01"})
    EXPECT_TRUE(is_index_or_time(typed)) << typed;
  for (const char* typed : {"", "before-upgrade", "v1.2", "t"}) EXPECT_FALSE(is_index_or_time(typed)) << typed;
}

TEST_F(MomentTime, WhatIsLeftOutMakesAPastMoment) {
  EXPECT_EQ(at("23:00"), "2026-12-21T22:00:00");
  EXPECT_EQ(at("12-24 08:00"), "2025-12-24T07:00:00");
  EXPECT_EQ(at("23:00", Bound::to), "2026-12-22T22:00:00");
}

TEST_F(MomentTime, NumbersAreIndexesUntilTheyAreSecondsAsDockerTakesThem) {
  EXPECT_EQ(at("12"), "index 12");
  EXPECT_EQ(at("1700000000"), "2023-11-14T22:13:20");
  EXPECT_EQ(at("1700000000.5"), "2023-11-14T22:13:20.5");
}

TEST_F(MomentTime, WhatIsNoneIsRefused) {
  for (const char* typed : {"", "soon", "-1", "2026-02-31 10:00", "2026-13-01", "25:00", "5 apples", "1..5h", "ago",
                            "99999999999999999999999", "a", "999999999999999 weeks", "0001-01-01", "2826-12-22"})
    EXPECT_THAT(at(typed), HasSubstr("is not a time: use 10m (ago)")) << typed;
  EXPECT_THAT(at(std::string(100'000, '1')), HasSubstr("1…\" is not a time"));
  EXPECT_EQ(at("2027-01-01"), "\"2027-01-01\" is in the future: the time is 2026-12-22T00:30:00Z");
  EXPECT_EQ(at("2027-01-01", Bound::to), "2026-12-31T23:00:00");
}

TEST_F(MomentTime, ALifetimeIsADurationOrTheTimeOfItsEnd) {
  const std::map<std::string, std::int64_t> lifetimes{
      {"30d", 30 * 86'400},       {"2 Weeks", 14 * 86'400}, {"1h30m", 5'400},           {"2026-12-23", 81'000},
      {"tomorrow 01:30", 86'400}, {"02:00", 1'800},         {"2026-12-22T00:30:01Z", 1}};
  for (const auto& [typed, seconds] : lifetimes) EXPECT_EQ(*parse_lifetime(typed, kNow), seconds) << typed;
  for (const char* typed : {"0s", "now", "yesterday", "2026-12-21", "3 days ago", "14000 weeks ago", "01:00"})
    EXPECT_THAT(parse_lifetime(typed, kNow).refusal().text, HasSubstr("is not in the future")) << typed;
  for (const char* typed : {"", "30", "-1d", "never", "2027-02-30"})
    EXPECT_THAT(parse_lifetime(typed, kNow).refusal().text, HasSubstr("is not a duration or a time")) << typed;
}

TEST(Rfc3339, TimesThatNanosecondsCannotHoldAreTheFirstAndTheLastThatTheyCan) {
  EXPECT_LT(parse_rfc3339("0001-01-01T00:00:00Z")->ns, parse_rfc3339("1700-01-01T00:00:00Z")->ns);
  EXPECT_GT(parse_rfc3339("9999-12-31T23:59:59Z")->ns, parse_rfc3339("2250-01-01T00:00:00Z")->ns);
}

}  // namespace
}  // namespace skein
