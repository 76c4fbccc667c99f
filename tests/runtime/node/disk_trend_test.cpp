#include "runtime/swarm/disk_trend.h"

#include <gtest/gtest.h>

#include <functional>

namespace skein {
namespace {

using std::chrono::days, std::chrono::hours, std::chrono::minutes, std::chrono::seconds;

constexpr std::int64_t kTrendDisk = std::int64_t{1} << 40;

// The forecast after `watched`, with a sample every 10 s. `used`: bytes by then.
std::optional<seconds> forecast_after(seconds watched, const std::function<std::int64_t(seconds)>& used) {
  DiskTrend trend;
  for (seconds at{0}; at <= watched; at += seconds{10})
    trend.add(at, static_cast<std::uint64_t>(kTrendDisk - used(at)));
  return trend.time_left();
}

std::function<std::int64_t(seconds)> full_after(seconds whole) {
  return [whole](seconds at) { return kTrendDisk / whole.count() * at.count(); };
}

TEST(DiskTrend, SteadyGrowthIsReportedWeeksAheadButNotMonths) {
  const std::optional<seconds> left = forecast_after(hours{4}, full_after(days{21}));
  EXPECT_EQ(std::chrono::ceil<days>(left.value_or(seconds{0})), days{21});
  EXPECT_FALSE(forecast_after(days{10}, full_after(days{90})));
}

TEST(DiskTrend, MinutesOfGrowthSpeakOnlyForHours) {
  EXPECT_TRUE(forecast_after(minutes{2}, full_after(hours{1})));
  EXPECT_FALSE(forecast_after(minutes{10}, full_after(days{2})));
}

TEST(DiskTrend, OneDownloadIsNoTrend) {
  for (const seconds watched : {seconds{120}, seconds{1200}, seconds{hours{5}}})
    EXPECT_FALSE(forecast_after(watched, [&](seconds at) { return at > watched / 2 ? kTrendDisk / 2 : 0; }));
}

TEST(DiskTrend, ANightlyJobIsOneAfterFourDays) {
  const auto nightly = [](seconds at) { return kTrendDisk / 20 * std::chrono::floor<days>(at + hours{1}).count(); };
  EXPECT_FALSE(forecast_after(days{3}, nightly));
  EXPECT_TRUE(forecast_after(days{4}, nightly));
}

TEST(DiskTrend, FreeingSpaceEndsIt) {
  EXPECT_FALSE(forecast_after(hours{4} + minutes{1}, [](seconds at) {
    return at <= hours{4} ? kTrendDisk / 2 + full_after(days{10})(at) : 0;
  }));
}

}  // namespace
}  // namespace skein
