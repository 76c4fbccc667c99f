#include "runtime/system/work_pool.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <latch>
#include <numeric>
#include <thread>

#include "runtime/system/gate.h"
#include "runtime/system/process.h"
#include "runtime/system/stall_detector.h"

namespace skein {
namespace {

using Urgency = WorkPool::Urgency;
using namespace std::chrono_literals;

constexpr WorkPool::Threads kBriefThreads{.idle_time = 1ms};

bool thread_exists(pid_t id) { return std::filesystem::exists("/proc/self/task/" + std::to_string(id)); }

bool thread_ends(pid_t id) {
  for (int n = 0; n < 30'000 && thread_exists(id); ++n) std::this_thread::sleep_for(1ms);
  return !thread_exists(id);
}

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

TEST(WorkPoolTest, AnIdleThreadEndsAndTheNextJobGetsANewOne) {
  WorkPool pool{4, WorkPool::Stalls::kept, kBriefThreads};
  const pid_t first = pool.call(::gettid);
  EXPECT_TRUE(thread_ends(first));
  EXPECT_NE(pool.call(::gettid), first);
}

TEST(WorkPoolTest, OnePlaceKeepsTheOrderWhileThreadsComeAndGo) {
  std::vector<int> order, posted(2000);
  std::iota(posted.begin(), posted.end(), 0);
  WorkPool pool{1, WorkPool::Stalls::kept, {.idle_time = 0ms}};
  for (const int n : posted) {
    pool.post([&order, n] { order.push_back(n); });
    if (n % 10 == 0) pool.call([] {});
  }
  pool.close();
  EXPECT_EQ(order, posted);
}

TEST(WorkPoolTest, UsesAllItsPlacesAndNoMore) {
  std::atomic<int> running{0};
  std::latch all_places{3};
  WorkPool pool{3};
  for (int n = 0; n < 100; ++n)
    pool.post([&, n] {
      EXPECT_LE(++running, 3);
      if (n < 3) all_places.arrive_and_wait();
      --running;
    });
  pool.close();
  EXPECT_TRUE(all_places.try_wait());
}

TEST(WorkPoolTest, CallReturnsResultsAndExceptionsAlsoInsideAJob) {
  WorkPool pool{1};
  EXPECT_EQ(*pool.call([&] { return pool.call([] { return std::make_unique<int>(7); }); }), 7);
  EXPECT_THROW(pool.call([] { return std::vector<int>{}.at(0); }), std::out_of_range);
  pool.close();
  EXPECT_THROW(pool.call([] {}), std::future_error);
}

TEST(WorkPoolTest, CloseRunsWhatJobsPostButNotWhatIsNotDue) {
  std::promise<void> due;
  bool ran_nested = false, ran_late = false;
  WorkPool pool{1};
  pool.post_after(1h, [&] { ran_late = true; });
  pool.post_after(1ms, [&] { due.set_value(); });
  due.get_future().wait();
  pool.post([&] { pool.post([&] { ran_nested = true; }); });
  pool.close();
  EXPECT_TRUE(ran_nested);
  EXPECT_FALSE(ran_late);
}

TEST(WorkPoolTest, TheEventLoopMayDestroyAPoolWhoseThreadItHasNotStarted) {
  bool ran = false;
  Watcher::call([&] { WorkPool{1}.post([&] { ran = true; }); });
  EXPECT_TRUE(ran);
}

TEST(WorkPoolTest, AProgramOutlivesTheIdleTimeOfTheThreadThatStartedIt) {
  WorkPool pool{1, WorkPool::Stalls::kept, kBriefThreads}, other{1, WorkPool::Stalls::kept, {.idle_time = 50ms}};
  ProcessSpec sleeper;
  sleeper.argv = {find_program("sleep"), "600"};
  const auto [thread, program] = pool.call([&] { return std::pair{::gettid(), *spawn(sleeper)}; });
  ASSERT_TRUE(thread_ends(other.call(::gettid)));
  EXPECT_TRUE(thread_exists(thread));
  ::kill(program, SIGTERM);
  EXPECT_EQ(wait_for(program), 128 + SIGTERM);
  EXPECT_TRUE(thread_ends(thread));
}

// Priority stands for all that a new thread inherits; namespaces would need root.
TEST(WorkPoolTest, ThreadsInheritNothingFromTheThreadThatPosts) {
  const auto priority = [] { return ::getpriority(PRIO_PROCESS, static_cast<id_t>(::gettid())); };
  const int normal = priority();
  const int seen = on_scratch_thread([&] {
    EXPECT_EQ(::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), 19), 0);
    return WorkPool{1}.call(priority);
  });
  EXPECT_EQ(seen, normal);
  EXPECT_EQ(priority(), normal);
}

TEST(WorkPoolTest, JobsThatHangGiveUpTheirPlaces) {
  Gate hanging;
  WorkPool pool{8, WorkPool::Stalls::replaced};
  for (int n = 0; n < 20; ++n) pool.post([&] { hanging.wait_for(1h); });
  std::promise<void> ran;
  pool.post([&] { ran.set_value(); });
  EXPECT_EQ(ran.get_future().wait_for(60s), std::future_status::ready);
  hanging.refuse();
  pool.close();
}

TEST(WorkPoolTest, AJobThatComputesKeepsItsPlace) {
  std::atomic<bool> computing{true};
  WorkPool pool{1, WorkPool::Stalls::replaced};
  pool.post([&] {
    const auto until = std::chrono::steady_clock::now() + 5 * StallDetector::kPeriod;
    while (std::chrono::steady_clock::now() < until) continue;
    computing = false;
  });
  EXPECT_FALSE(pool.call([&] { return computing.load(); }));
}

TEST(WorkPoolTest, ParallelWorkRunsAtOnceAndItsExceptionComesAfterAllOfIt) {
  std::latch all{5};
  std::atomic<std::size_t> sum{0};
  const auto work = [&](std::size_t index) {
    all.arrive_and_wait();
    sum += std::vector<std::size_t>{1, 2, 3, 4}.at(index);
  };
  EXPECT_THROW(run_in_parallel(5, work), std::out_of_range);
  EXPECT_EQ(sum, 10U);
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
