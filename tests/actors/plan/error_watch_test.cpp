// Which routes count as failing.
#include "actors/plan/route/error_watch.h"

#include <gtest/gtest.h>

#include "events/base/clock.h"
#include "events/base/rng.h"

namespace skein::plan {
namespace {

class ErrorWatchTest : public testing::Test {
 protected:
  void SetUp() override { change_route(); }
  void change_route() {
    RouteChanges changes;
    changes.add_routes()->set_key("web.");
    watch.follow(changes);
  }
  void pass(int seconds, std::uint64_t requests, std::uint64_t failed) {
    RouteTraffic traffic;
    traffic.set_key("web.");
    traffic.set_requests(requests);
    traffic.set_failed(failed);
    for (; seconds > 0; --seconds) watch.count(traffic, now_ns += kSecondNs, 7);
  }
  // Each second has 100 requests, of which `slow` take `slow_ms` and the others `ms`.
  void pass_timed(int seconds, std::uint64_t ms, std::uint64_t slow = 0, std::uint64_t slow_ms = 0) {
    RouteTraffic traffic;
    traffic.set_key("web.");
    traffic.set_requests(100);
    traffic.mutable_times()->Resize(kRequestBoundsMs.size() + 1, 0);
    (*traffic.mutable_times())[static_cast<int>(request_bucket(ms))] += 100 - slow;
    (*traffic.mutable_times())[static_cast<int>(request_bucket(slow_ms))] += slow;
    for (; seconds > 0; --seconds) watch.count(traffic, now_ns += kSecondNs, 7);
  }
  std::string verdict() const {
    const std::vector<RouteErrors> all = watch.failing(now_ns);
    if (all.empty()) return watch.slow(now_ns).empty() ? "works" : "slow";
    return all.front().is_outage() ? "outage" : "jump";
  }

  ErrorWatch watch;
  std::int64_t now_ns = 1000 * kSecondNs;
};

TEST_F(ErrorWatchTest, AQuietRouteIsJudgedByItsLastRequests) {
  pass(9, 1, 1);
  EXPECT_EQ(verdict(), "works");
  pass(1, 1, 1);
  EXPECT_EQ(verdict(), "outage");
  pass(11, 1, 0);
  EXPECT_EQ(verdict(), "works");
}

TEST_F(ErrorWatchTest, AJumpNeverBecomesUsualAndAChangedRouteBeginsAnew) {
  pass(60, 100, 1);
  pass(3600, 100, 20);
  EXPECT_EQ(verdict(), "jump");
  EXPECT_LT(watch.usual("web").failed, 100U);
  change_route();
  EXPECT_EQ(verdict(), "works");
}

TEST_F(ErrorWatchTest, TimesAreJudgedByWhatIsUsualUntilTheyHaveLastedAnHour) {
  pass_timed(60, 2);
  pass_timed(2, 2, 100, 200);
  EXPECT_EQ(verdict(), "works");  // a hundred times as long, but nobody would notice
  pass_timed(600, 2);
  change_route();
  pass_timed(3500, 2, 40, 3000);
  ASSERT_EQ(verdict(), "slow");
  EXPECT_EQ(watch.slow(now_ns).front().usual_ms(), 2U);
  EXPECT_EQ(watch.slow(now_ns).front().limit_ms(), 300U);
  pass_timed(200, 2, 40, 3000);
  EXPECT_EQ(verdict(), "works");
}

TEST_F(ErrorWatchTest, ASteadyShareOfErrorsIsNoProblem) {
  SeededRng rng{1};
  for (int second = 0; second < 20'000; ++second) {
    std::uint64_t failed = 0;
    for (int request = 0; request < 30; ++request) failed += rng.below(100) == 0 ? 1 : 0;
    pass(1, 30, failed);
    ASSERT_EQ(verdict(), "works") << second;
  }
}

}  // namespace
}  // namespace skein::plan
