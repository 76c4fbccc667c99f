// Lifetimes under clocks that jump, compared with the true time.
#include "actors/plan/node/jump_watch.h"

#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <vector>

#include "actors/plan/node/term_times.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kJumpHour_ns = 3600 * kSecondNs;

TEST(JumpWatch, ClocksThatAreWrongForLessThanADayEndNoLifetimeEarly) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random{seed};
    const auto hours = [&](unsigned below) { return static_cast<std::int64_t>(random() % below) * kJumpHour_ns; };
    const std::int64_t lifetime_ns = 24 * kJumpHour_ns + hours(200);
    JumpWatch watch{{0, 0}};
    std::int64_t error_ns = 0, next_jump_ns = 0;
    for (std::int64_t true_ns = 0; true_ns <= lifetime_ns; true_ns += kJumpHour_ns) {
      if (true_ns >= next_jump_ns) {
        error_ns = random() % 3 == 0 ? 0 : hours(10'000) + true_ns / 60;  // never the same error twice
        next_jump_ns = true_ns + hours(error_ns == 0 ? 100 : 24);
      }
      const WallTime now{true_ns + error_ns};
      watch.note({now.ns, true_ns});
      ASSERT_EQ(now.ns >= watch.jump().expiry_ns(0, lifetime_ns), true_ns == lifetime_ns) << seed;
      ASSERT_EQ(watch.jump().counted(now, lifetime_ns).ns, true_ns) << seed;
    }
  }
}

// Each term is a list of the hours of its records.
std::int64_t trusted_hour(const std::vector<std::vector<int>>& terms) {
  std::vector<std::shared_ptr<Record>> log{nullptr};
  for (std::size_t term = 0; term < terms.size(); ++term) {
    for (const int hour : terms[term]) {
      Record& record = *log.emplace_back(std::make_shared<Record>());
      record.set_index(log.size() - 1);
      record.set_term(term + 1);
      record.set_at_ns(hour * kJumpHour_ns);
    }
  }
  const auto record_at = [&log](LogIndex index) { return log.at(index.value()); };
  return time_without_recent_jumps(LogIndex{log.size() - 1}, record_at).value().ns / kJumpHour_ns;
}

TEST(JumpWatch, BeginsWithTheJumpsOfTheLastDayInTheLog) {
  EXPECT_EQ(trusted_hour({{1, 5, 1000}}), 1000);
  EXPECT_EQ(trusted_hour({{1, 5}, {1000, 1002}, {1002, 1003}}), 8);
  EXPECT_EQ(trusted_hour({{1, 5}, {1000, 1002}, {1002, 1025}}), 1025);
  EXPECT_EQ(trusted_hour({{1, 5}, {1000, 1002}, {7, 9}}), 9) << "corrected";
  EXPECT_EQ(trusted_hour({{1000, 1002}, {7, 9}}), 9);
}

TEST(JumpWatch, AJumpCountsAfterADayOrTheLifetime) {
  JumpWatch watch{{0, 0}};
  watch.note({1000 * kJumpHour_ns, 0});
  EXPECT_EQ(watch.jump().expiry_ns(0, 168 * kJumpHour_ns), 1024 * kJumpHour_ns);
  EXPECT_EQ(watch.jump().expiry_ns(0, 2 * kJumpHour_ns), 1002 * kJumpHour_ns);
  EXPECT_EQ(watch.jump().expiry_ns(1001 * kJumpHour_ns, 2 * kJumpHour_ns), 1003 * kJumpHour_ns);
  watch.note({1025 * kJumpHour_ns, 24 * kJumpHour_ns});
  EXPECT_EQ(watch.jump().by_ns, kJumpHour_ns);
}

}  // namespace
}  // namespace skein::plan
