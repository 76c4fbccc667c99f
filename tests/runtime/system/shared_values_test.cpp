// Gate, Published, Watched and Queue.
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "runtime/system/gate.h"
#include "runtime/system/published.h"
#include "runtime/system/queue.h"
#include "runtime/system/watched.h"

namespace skein {
namespace {

using namespace std::chrono_literals;

TEST(GateTest, CloseRefusesNewWorkAndWaitsForTheLastCopyOfAPass) {
  Gate gate;
  Gate::Pass pass = gate.enter(), copy = pass;
  ASSERT_TRUE(pass);
  std::atomic<bool> released{false};
  auto closed = std::async(std::launch::async, [&] {
    gate.close();
    return released.load();
  });
  EXPECT_FALSE(gate.wait_for(1h));
  EXPECT_FALSE(gate.enter());
  pass.reset();
  EXPECT_EQ(closed.wait_for(10ms), std::future_status::timeout);
  released = true;
  copy.reset();
  EXPECT_TRUE(closed.get());
}

TEST(GateTest, APauseLastsItsTimeWhileTheGateIsOpen) {
  const Gate gate;
  const auto begun = std::chrono::steady_clock::now();
  EXPECT_TRUE(gate.wait_for(5ms));
  EXPECT_GE(std::chrono::steady_clock::now() - begun, 5ms);
}

TEST(PublishedTest, AReaderKeepsItsVersion) {
  Published<int> number;
  EXPECT_EQ(number.get(), nullptr);
  number.set(1);
  const auto first = number.get();
  number.set(2);
  EXPECT_EQ(*first, 1);
  EXPECT_EQ(*number.get(), 2);
}

TEST(PublishedTest, TheDestructorOfAnOldVersionMayReadTheNewOne) {
  Published<std::shared_ptr<void>> value;
  bool saw_new = false;
  value.set({nullptr, [&](void*) { saw_new = value.get()->use_count() == 0; }});
  value.set({});
  EXPECT_TRUE(saw_new);
}

TEST(WatchedTest, AReaderWaitsForTheVersionThatItAccepts) {
  Watched<int> number;
  const std::jthread owner{[&] {
    for (int n = 0; n <= 1000; ++n) number.set(n);
  }};
  EXPECT_EQ(*number.wait_until([](int n) { return n == 1000; }), 1000);
}

TEST(WatchedTest, AWaitEndsAtItsDeadlineEvenIfVersionsKeepComing) {
  Watched<int> number{0};
  const auto changes_and_refuses = [&](int n) {
    number.set(n + 1);
    return false;
  };
  EXPECT_EQ(number.wait_until(changes_and_refuses, std::chrono::steady_clock::now() + 5ms), nullptr);
  EXPECT_NE(number.wait_until([](int n) { return n > 0; }, std::chrono::steady_clock::now() - 1s), nullptr);
}

TEST(QueueTest, AProducerWaitsForRoomAndNothingIsLost) {
  Queue<int> queue{2};
  const std::jthread producer{[&] {
    for (int n = 0; n < 1000; ++n) EXPECT_TRUE(queue.push(n));
    queue.close();
  }};
  int expected = 0;
  for (; const auto value = queue.pop(); ++expected) {
    EXPECT_EQ(*value, expected);
    EXPECT_LE(queue.size(), 2U);
  }
  EXPECT_EQ(expected, 1000);
}

TEST(QueueTest, CloseWakesAProducerAndKeepsWhatIsQueued) {
  Queue<std::unique_ptr<int>> queue{1};
  EXPECT_FALSE(queue.pop(std::chrono::steady_clock::now() + 1ms));
  EXPECT_TRUE(queue.try_push(std::make_unique<int>(1)));
  EXPECT_FALSE(queue.try_push(std::make_unique<int>(2)));
  auto pushed = std::async(std::launch::async, [&] { return queue.push(std::make_unique<int>(3)); });
  queue.close();
  EXPECT_FALSE(pushed.get());
  EXPECT_EQ(*queue.pop().value(), 1);
  EXPECT_FALSE(queue.pop());
}

}  // namespace
}  // namespace skein
