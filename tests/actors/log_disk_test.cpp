// The disk's threads beside an EventLog that leaves something for later.
#include "actors/manager/log_disk.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <functional>
#include <future>
#include <latch>
#include <numeric>
#include <utility>
#include <vector>

#include "actors/base/caf_system.h"
#include "actors/base/spawn_in_class.h"
#include "events/store/memory_log.h"

namespace skein {
namespace {

class LazyLog final : public MemoryLog {
 public:
  Result<void> append(const AppendGroup& group) override {
    left_ = true;
    return MemoryLog::append(group);
  }
  bool unsettled() const override { return left_; }
  void settle() override {
    if (auto once = std::exchange(meanwhile, nullptr)) once();
    left_ = false;
    ++settled;
  }
  std::atomic<int> settled = 0;
  std::function<void()> meanwhile;  // called in the first settle()

 private:
  std::atomic<bool> left_ = false;
};

class LogDiskTest : public testing::Test {
 protected:
  std::unique_ptr<LogDisk> disk_of(EventLog& log) { return make_threaded_disk(system_, log); }

  SystemConfig config_;
  caf::actor_system system_{config_};
};

TEST_F(LogDiskTest, AppendsAndOtherWorkKeepTheirOrder) {
  MemoryLog log;
  std::vector<int> order, expected(1000);
  std::iota(expected.begin(), expected.end(), 0);
  const auto disk = disk_of(log);
  for (const int number : expected) {
    const auto note = [&order, number](const auto&) { order.push_back(number); };
    number % 3 == 0 ? disk->between_appends(note) : disk->append(std::make_shared<AppendGroup>(), note);
  }
  disk->close();
  EXPECT_EQ(order, expected);
}

TEST_F(LogDiskTest, AnUrgentActorRunsWhileTheDiskHangsAndAllPlacesAreTaken) {
  const unsigned places = std::clamp(std::thread::hardware_concurrency(), 2U, 8U);
  std::latch all_hang{places + 1}, may_end{1};
  const auto hang = [&] {
    all_hang.count_down();
    may_end.wait();
  };
  MemoryLog log;
  const auto disk = disk_of(log);
  disk->between_appends([&](EventLog&) { hang(); });
  for (unsigned place = 0; place < places; ++place) system_.spawn([&] { hang(); });
  all_hang.wait();
  std::promise<void> has_run;
  spawn_in_class(system_, JobClass::urgent, [&] { has_run.set_value(); });
  EXPECT_EQ(has_run.get_future().wait_for(std::chrono::minutes{1}), std::future_status::ready);
  may_end.count_down();
  disk->close();
  system_.await_all_actors_done();
}

TEST_F(LogDiskTest, WhatAppendsLeaveForLaterIsSettledBeforeTheDiskCloses) {
  constexpr int kAppends = 100;
  LazyLog log;
  std::atomic<int> done = 0;
  const auto disk = disk_of(log);
  for (int i = 0; i < kAppends; ++i)
    disk->append(std::make_shared<AppendGroup>(), [&done](const Result<void>& outcome) { done += outcome ? 1 : 0; });
  disk->close();
  EXPECT_EQ(done, kAppends);
  EXPECT_FALSE(log.unsettled());
  EXPECT_GE(log.settled, 1);
  EXPECT_LE(log.settled, kAppends) << "once for each append at most";
}

TEST_F(LogDiskTest, AppendsDuringASettlingCauseNoNeedlessSecondOne) {
  LazyLog log;
  std::promise<void> appended;
  const std::shared_future<void> has_appended = appended.get_future();
  const auto disk = disk_of(log);
  log.meanwhile = [&] {
    disk->append(std::make_shared<AppendGroup>(), [](const Result<void>&) {});
    disk->append(std::make_shared<AppendGroup>(), [&](const Result<void>&) { appended.set_value(); });
    has_appended.wait();
  };
  disk->append(std::make_shared<AppendGroup>(), [](const Result<void>&) {});
  has_appended.wait();
  disk->close();
  EXPECT_EQ(log.settled, 1);
}

}  // namespace
}  // namespace skein
