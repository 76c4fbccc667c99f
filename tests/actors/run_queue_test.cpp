#include "actors/base/run_queue.h"

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <future>
#include <latch>
#include <memory>
#include <thread>
#include <vector>

namespace skein {
namespace {

// A lost wake-up lets these tests hang.
class QueueWorkers {
 public:
  using Step = std::function<void()>;

  QueueWorkers(int count, std::chrono::microseconds patience, int spare = 0)
      : queue_{static_cast<unsigned>(count), patience} {
    for (int n = 0; n < count + spare; ++n)
      threads_.emplace_back([this] {
        while (const Step step = queue_.pop(own_)) step();
        queue_.leave(own_);
      });
  }
  ~QueueWorkers() {
    for (std::size_t n = 0; n < threads_.size(); ++n) from_outside({});
  }

  void from_outside(Step step, JobClass kind = JobClass::ordinary) { queue_.push(std::move(step), kind); }
  void from_step(Step step) { queue_.push(std::move(step)); }
  void block_in(const Step& wait) {
    queue_.begin_blocking();
    wait();
    queue_.end_blocking();
  }
  bool has_standby() const { return queue_.has_standby(); }

  // Returns when `count` workers have been busy at the same time.
  void occupy(int count) {
    const auto all = std::make_shared<std::latch>(count);
    for (int n = 0; n < count; ++n) from_outside([all] { all->arrive_and_wait(); });
    all->wait();
  }

 private:
  static inline thread_local RunQueue<Step>::Worker own_;
  RunQueue<Step> queue_;
  std::vector<std::jthread> threads_;
};

TEST(RunQueue, JobsLeaveInTheOrderOfTheirArrival) {
  RunQueue<int> queue{1, std::chrono::hours{1}};
  RunQueue<int>::Worker worker;
  for (int job = 0; job < 4; ++job) queue.push(job);
  for (int job = 0; job < 4; ++job) EXPECT_EQ(queue.pop(worker), job);
}

TEST(RunQueue, BulkJobsLetOthersPassAndAreNotStarved) {
  using Queue = RunQueue<JobClass>;
  Queue queue{1, std::chrono::hours{1}};
  Queue::Worker worker;
  for (const JobClass kind : {JobClass::bulk, JobClass::ordinary})
    for (int job = 0; job < 1000; ++job) queue.push(kind, kind);
  for (unsigned turn = 1; turn <= 1000; ++turn)
    ASSERT_EQ(queue.pop(worker) == JobClass::bulk, turn % Queue::kBulkEvery == 0) << turn;
}

TEST(RunQueue, ShortJobsNeverWaitForTheStandbysTimer) {
  std::atomic<int> steps = 0;
  QueueWorkers workers{3, std::chrono::hours{1}};
  for (int round = 1; round <= 2000; ++round) {
    workers.from_outside([&steps] {
      ++steps;
      steps.notify_one();
    });
    steps.wait(round - 1);
  }
  EXPECT_EQ(steps, 2000);
}

TEST(RunQueue, AChainOfStepsStaysOnOneThread) {
  std::promise<int> moves;
  std::function<void(int, int, std::thread::id)> step;
  QueueWorkers workers{2, std::chrono::hours{1}};
  step = [&](int left, int moved, std::thread::id last) {
    const std::thread::id here = std::this_thread::get_id();
    if (left == 0) return moves.set_value(moved);
    const bool counts = workers.has_standby();
    moved += last != std::thread::id{} && last != here ? 1 : 0;
    workers.from_step([=, &step] { step(left - (counts ? 1 : 0), moved, counts ? here : std::thread::id{}); });
  };
  workers.from_outside([&] { step(100'000, 0, {}); });
  EXPECT_LT(moves.get_future().get(), 100);  // a standby that was woken earlier may still take a step
}

TEST(RunQueue, ALongStepDoesNotHoldUpTheJobThatItHasAdded) {
  for (const int count : {2, 3, 8}) {
    QueueWorkers workers{count, std::chrono::microseconds{200}};
    for (int round = 0; round < 100; ++round) {
      if (round % 2 == 0) workers.occupy(count);
      const auto has_run = std::make_shared<std::promise<bool>>();
      workers.from_outside([&workers, has_run] {
        const auto added = std::make_shared<std::promise<void>>();
        const std::future<void> done = added->get_future();
        workers.from_step([added] { added->set_value(); });
        has_run->set_value(done.wait_for(std::chrono::minutes{1}) == std::future_status::ready);
      });
      ASSERT_TRUE(has_run->get_future().get());
    }
  }
}

TEST(RunQueue, NoJobWaitsForABlockedWorker) {
  for (const int count : {2, 4}) {
    QueueWorkers workers{count, std::chrono::hours{1}};
    for (int round = 0; round < 1000; ++round) {
      const auto added = std::make_shared<std::latch>(1), ended = std::make_shared<std::latch>(1);
      workers.from_outside([=, &workers] {
        const auto add = [&] { workers.from_step([added] { added->count_down(); }); };
        if (round % 2 == 0) add();
        workers.block_in([&] {
          if (round % 2 == 1) add();
          added->wait();
        });
        ended->count_down();
      });
      ended->wait();
      ASSERT_TRUE(added->try_wait());
    }
  }
}

TEST(RunQueue, JobsFromOutsideReachAllWorkers) {
  std::atomic<int> steps = 0;
  {
    QueueWorkers workers{4, std::chrono::microseconds{200}};
    for (int round = 0; round < 200; ++round) {
      workers.from_outside([&steps] { ++steps; });
      workers.occupy(4);
    }
  }
  EXPECT_EQ(steps, 200);
}

TEST(RunQueue, AnUrgentJobRunsWhileOrdinaryOnesHoldAllPlaces) {
  std::latch two_run{2}, may_end{1};
  std::atomic<int> begun = 0;
  std::promise<int> begun_before_it;
  QueueWorkers workers{2, std::chrono::microseconds{200}, 1};
  for (int n = 0; n < 5; ++n)
    workers.from_outside([&] {
      if (++begun <= 2) two_run.count_down();
      may_end.wait();
    });
  two_run.wait();
  workers.from_outside([&] { begun_before_it.set_value(begun); }, JobClass::urgent);
  EXPECT_EQ(begun_before_it.get_future().get(), 2);
  may_end.count_down();
}

TEST(RunQueue, AnIdleQueueHasNoStandby) {
  QueueWorkers workers{3, std::chrono::microseconds{200}};
  workers.occupy(3);
  int quiet = 0;
  for (int look = 0; look < 60'000 && quiet < 20; ++look) {
    quiet = workers.has_standby() ? 0 : quiet + 1;
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }
  EXPECT_EQ(quiet, 20);
}

}  // namespace
}  // namespace skein
