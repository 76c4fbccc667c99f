#include "events/domain/spec/cron.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "events/domain/spec/skein_labels.h"

namespace skein {
namespace {

using std::chrono::sys_days;
using namespace std::chrono_literals;

WallTime at(std::chrono::year_month_day date, std::chrono::minutes time) {
  return {std::chrono::nanoseconds{sys_days{date}.time_since_epoch() + time}.count()};
}

WallTime next(const std::string& text, WallTime after) {
  const auto schedule = CronSchedule::parse(text);
  EXPECT_TRUE(schedule) << text;
  return schedule->next(after).value_or(WallTime{-1});
}

TEST(Cron, FindsTheNextMinute) {
  const WallTime noon = at(2026y / 3 / 4, 12h);  // a Wednesday
  EXPECT_EQ(next("* * * * *", noon), at(2026y / 3 / 4, 12h + 1min));
  EXPECT_EQ(next("*/15 * * * *", noon), at(2026y / 3 / 4, 12h + 15min));
  EXPECT_EQ(next("10-40/10 3 * * *", noon), at(2026y / 3 / 5, 3h + 10min));
  EXPECT_EQ(next("0 0 1,15 * *", noon), at(2026y / 3 / 15, 0h));
  EXPECT_EQ(next("30 3 * * mon-fri", at(2026y / 3 / 6, 4h)), at(2026y / 3 / 9, 3h + 30min));
  EXPECT_EQ(next("0 0 * JAN Sun", noon), at(2027y / 1 / 3, 0h));
  EXPECT_EQ(next("0 0 * * 7", noon), at(2026y / 3 / 8, 0h));
  EXPECT_EQ(next("@daily", noon), at(2026y / 3 / 5, 0h));
  EXPECT_EQ(next("0 0 29 2 *", noon), at(2028y / 2 / 29, 0h));
  EXPECT_EQ(next("0 0 31 2 *", noon).ns, -1);
}

TEST(Cron, EitherDayWillDoIfBothAreNamed) {
  EXPECT_EQ(next("0 0 20 * sat", at(2026y / 3 / 4, 0h)), at(2026y / 3 / 7, 0h));
  EXPECT_EQ(next("0 0 6 * sat", at(2026y / 3 / 4, 0h)), at(2026y / 3 / 6, 0h));
}

TEST(Cron, RefusesWhatIsNone) {
  for (const char* text : {"", "often", "* * * *", "* * * * * *", "60 * * * *", "* 24 * * *", "* * 0 * *", "* * * 13 *",
                           "* * * * 8", "5-1 * * * *", "*/0 * * * *", "1-2-3 * * * *", "a * * * *", ", * * * *"})
    EXPECT_FALSE(CronSchedule::parse(text)) << text;
}

TEST(OwnLabels, AreCheckedAndRead) {
  ServiceSpec spec;
  spec.mutable_replicated()->set_replicas(1);
  Label& label = *spec.add_labels();
  const auto refusal = [&](const std::string& key, const std::string& value) {
    label.set_key(key);
    label.set_value(value);
    const auto valid = service::validate_skein_labels(spec);
    return valid ? std::string{} : valid.refusal().text;
  };
  EXPECT_EQ(refusal("skein.cron", "@daily"),
            "label skein.cron: only a replicated-job or a global-job can run on a schedule");
  EXPECT_EQ(refusal("skein.rebalance", "yes"), "label skein.rebalance: must be true or false, not 'yes'");
  EXPECT_EQ(refusal("skein.rebalance", "true"), "");
  EXPECT_TRUE(service::is_rebalanced(spec));
  EXPECT_EQ(refusal("skein.depends-on", "db, cache,queue"), "");
  EXPECT_EQ(service::depends_on(spec), (std::vector<std::string>{"db", "cache", "queue"}));
  spec.mutable_global_job();
  EXPECT_EQ(refusal("skein.rebalance", "true"), "label skein.rebalance: only a replicated service can be rebalanced");
  EXPECT_EQ(refusal("skein.cron", "@daily"), "");
  EXPECT_TRUE(service::cron_of(spec).has_value());
}

}  // namespace
}  // namespace skein
