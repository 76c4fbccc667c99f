#include "runtime/system/work_pool.h"

#include <gtest/gtest.h>

#include <future>
#include <numeric>

namespace skein {
namespace {

using Urgency = WorkPool::Urgency;

TEST(WorkPoolTest, JobsThatCanWaitLetOthersGoFirstButNotForEver) {
  std::vector<int> order;
  std::promise<void> begun, all_posted;
  WorkPool pool{1};
  pool.post([&] {
    begun.set_value();
    all_posted.get_future().wait();
  });
  begun.get_future().wait();
  pool.post([&] { order.push_back(-1); }, Urgency::can_wait);
  for (int n = 0; n < 10; ++n) pool.post([&order, n] { order.push_back(n); });
  all_posted.set_value();
  pool.close();
  EXPECT_EQ(order, (std::vector<int>{0, 1, 2, 3, 4, 5, 6, -1, 7, 8, 9}));
}

TEST(LanesTest, AJobThatThrowsEndsNeitherItsThreadNorItsLane) {
  bool ran = false;
  WorkPool pool{1};
  Lanes lanes{pool};
  lanes.post("one", [](const Lanes::Turn&) { (void)std::vector<int>{}.at(0); });
  lanes.post("one", [&ran](const Lanes::Turn&) { ran = true; });
  lanes.wait_until_idle();
  EXPECT_TRUE(ran);
}

TEST(LanesTest, JobsOfOneKeyKeepTheirOrderWhateverTheirUrgency) {
  std::vector<int> order;
  WorkPool pool{4};
  Lanes lanes{pool};
  for (int n = 0; n < 100; ++n)
    lanes.post(
        "one", [&order, n](const Lanes::Turn&) { order.push_back(n); }, n % 2 == 0 ? Urgency::can_wait : Urgency::now);
  lanes.wait_until_idle();
  std::vector<int> typed(100);
  std::iota(typed.begin(), typed.end(), 0);
  EXPECT_EQ(order, typed);
}

}  // namespace
}  // namespace skein
