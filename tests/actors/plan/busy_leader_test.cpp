// What a leader concludes about its nodes while it is itself behind.
#include <gtest/gtest.h>

#include <map>

#include "actors/plan/node/liveness.h"
#include "actors/plan/node/node_warnings.h"
#include "actors/plan/node/term_arrivals.h"
#include "events/base/clock.h"

namespace skein::plan {
namespace {

// `arriving` nodes open their sessions, five a second, and node 0 opens one each second. One more node never comes.
// Returns the second at which each node was counted as down.
std::map<int, int> downs_of_a_slow_takeover(int arriving) {
  std::set<std::string> ids;
  std::map<int, Liveness> absent;
  for (int node = 0; node <= arriving; ++node) {
    ids.insert(std::to_string(node));
    absent.emplace(node, Liveness{{}, {}, 0});
  }
  TermArrivals arrivals{ids, 0};
  std::map<int, int> downs;
  for (int second = 1; second < 400; ++second) {
    const std::int64_t now_ns = second * kSecondNs;
    bool is_busy = arrivals.arrived("0", now_ns);
    for (int node = 5 * (second - 1); node < std::min(5 * second, arriving); ++node) {
      absent.erase(node);
      is_busy |= arrivals.arrived(std::to_string(node), now_ns);
    }
    for (auto& [node, liveness] : absent) {
      if (is_busy) liveness.others_arrive(now_ns);
      if (liveness.look(now_ns)) downs.emplace(node, second);
    }
  }
  return downs;
}

TEST(BusyLeader, CountsOnlyTheMissingNodeAsDownWhenArrivalsHaveEnded) {
  EXPECT_EQ(downs_of_a_slow_takeover(1000), (std::map<int, int>{{1000, 200 + 30}}));
}

TEST(BusyLeader, ASmallClusterGetsNoMoreTime) { EXPECT_EQ(downs_of_a_slow_takeover(5), (std::map<int, int>{{5, 30}})); }

TEST(BusyLeader, ANodeThatHasArrivedKeepsNoExtraTime) {
  Liveness liveness{{}, {}, 0};
  liveness.others_arrive(10 * kSecondNs);
  liveness.opened(11 * kSecondNs);
  EXPECT_EQ(liveness.look_at_ns(), 27 * kSecondNs);
}

TEST(BusyLeader, TakesOnlyASteadyDelayForAClockThatIsBehind) {
  NodeWarnings warnings;
  std::int64_t now_ns = 1000 * kSecondNs;
  const auto on_message = [&](std::int64_t late_ms) {
    now_ns += 5 * kSecondNs;
    wire::FromAgent message;
    message.set_wall_ns(now_ns - late_ms * 1'000'000);
    return warnings.on_message(message, now_ns, now_ns);
  };
  for (const int late_ms : {5500, 7000, 9800, 9200, 8000}) EXPECT_FALSE(on_message(late_ms)) << late_ms;
  EXPECT_TRUE(on_message(8020));
  EXPECT_EQ(warnings.text(), "the clock of this node is 8 s behind the cluster's time");
}

}  // namespace
}  // namespace skein::plan
