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
  std::string verdict() const {
    const std::vector<RouteErrors> all = watch.failing(now_ns);
    if (all.empty()) return "works";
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
