// The disk's threads beside an EventLog that leaves something for later.
#include "actors/manager/log_disk.h"

#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <future>
#include <utility>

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

TEST(LogDiskTest, WhatAppendsLeaveForLaterIsSettledBeforeTheDiskCloses) {
  constexpr int kAppends = 100;
  LazyLog log;
  std::atomic<int> done = 0;
  const auto disk = make_threaded_disk(log);
  for (int i = 0; i < kAppends; ++i)
    disk->append(std::make_shared<AppendGroup>(), [&done](const Result<void>& outcome) { done += outcome ? 1 : 0; });
  disk->close();
  EXPECT_EQ(done, kAppends);
  EXPECT_FALSE(log.unsettled());
  EXPECT_GE(log.settled, 1);
  EXPECT_LE(log.settled, kAppends) << "once for each append at most";
}

TEST(LogDiskTest, AppendsDuringASettlingCauseNoNeedlessSecondOne) {
  LazyLog log;
  std::promise<void> appended;
  const std::shared_future<void> has_appended = appended.get_future();
  const auto disk = make_threaded_disk(log);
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
