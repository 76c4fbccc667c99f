// A Deadline that is moved at random is reached exactly at its last time, and arms few timers.
#include "actors/base/deadline.h"

#include <gtest/gtest.h>

#include <map>

#include "events/base/rng.h"

namespace skein {
namespace {

TEST(Deadlines, AreReachedAtTheirLastTimeOnly) {
  SeededRng rng{1};
  Deadline deadline;
  std::multimap<std::int64_t, std::uint64_t> timers;
  std::int64_t wanted = 0;  // 0: never
  for (std::int64_t now = 1; now < 10'000; ++now) {
    bool is_reached = false;
    for (auto [timer, end] = timers.equal_range(now); timer != end; ++timer)
      is_reached |= deadline.fired(timer->second);
    ASSERT_EQ(is_reached, wanted == now) << now;
    if (rng.below(4) == 0) {
      wanted = rng.below(5) == 0 ? 0 : now + 1 + static_cast<std::int64_t>(rng.below(12));
      deadline.set(wanted == 0 ? std::nullopt : std::optional{wanted});
    }
    if (const auto timer = deadline.take_timer()) timers.emplace(timer->at_ns, timer->number);
  }
}

TEST(Deadlines, NeedNoFurtherTimerWhenTheyArePostponed) {
  Deadline deadline;
  for (std::int64_t at = 60; at < 70; ++at) {
    deadline.set(at);
    EXPECT_EQ(deadline.take_timer().has_value(), at == 60);
  }
}

}  // namespace
}  // namespace skein
