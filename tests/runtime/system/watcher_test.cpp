// The watcher, with eventfds in the place of processes: both become readable once.
#include "runtime/system/watcher.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/eventfd.h>

#include <atomic>
#include <future>
#include <vector>

#include "runtime/system/wakeup.h"

namespace skein {
namespace {

// Returns after the watcher has handled all that was ready at the time of the call.
void let_it_look(Watcher& watcher) {
  constexpr int kAboveThoseOfTheTest = 500;
  const UniqueFd ready{::eventfd(1, EFD_CLOEXEC)};
  std::promise<void> looked;  // timers run after all descriptors that were ready together
  watcher.watch(UniqueFd{::fcntl(ready.get(), F_DUPFD_CLOEXEC, kAboveThoseOfTheTest)},
                [&] { watcher.after(0, [&looked] { looked.set_value(); }); });
  looked.get_future().wait();
}

// A child process has copies of all descriptors until it executes its program.
TEST(WatcherTest, ACopyOfAnEndedProcessesDescriptorDoesNotEndTheNextOne) {
  Watcher watcher;
  std::atomic<int> first_ends{0}, second_ends{0};
  const UniqueFd ended{::eventfd(1, EFD_CLOEXEC)}, running{::eventfd(0, EFD_CLOEXEC)};
  const int number = ::fcntl(ended.get(), F_DUPFD_CLOEXEC, 0);
  watcher.watch(UniqueFd{number}, [&] { ++first_ends; });
  let_it_look(watcher);
  ASSERT_EQ(first_ends, 1);

  ASSERT_EQ(::fcntl(running.get(), F_DUPFD_CLOEXEC, number), number);
  watcher.watch(UniqueFd{number}, [&] { ++second_ends; });
  let_it_look(watcher);
  EXPECT_EQ(second_ends, 0);

  ASSERT_EQ(::eventfd_write(running.get(), 1), 0);
  let_it_look(watcher);
  EXPECT_EQ(second_ends, 1);
}

TEST(WatcherTest, TimersRunInTheOrderOfTheirTimes) {
  Watcher watcher;
  std::vector<int> order;
  std::promise<void> last;
  watcher.post([&] {
    watcher.after(0, [&] { order.push_back(1); });
    watcher.after(0, [&] { order.push_back(2); });
    watcher.after(INT64_MAX, [&] { order.push_back(3); });
    watcher.after(10, [&] { last.set_value(); });
  });
  last.get_future().wait();
  EXPECT_EQ(order, (std::vector<int>{1, 2}));
}

TEST(WatcherTest, EachWaiterForADescriptorIsCalledOnceAndTheCallerKeepsIt) {
  Watcher watcher;
  const Wakeup wakeup;
  std::atomic<int> calls{0};
  for (int n = 0; n < 2; ++n) watcher.when_readable(wakeup.fd(), [&] { ++calls; });
  let_it_look(watcher);
  EXPECT_EQ(calls, 0);
  wakeup.signal();
  for (int n = 0; n < 2; ++n) let_it_look(watcher);
  EXPECT_EQ(calls, 2);
  EXPECT_NE(::fcntl(wakeup.fd(), F_GETFD), -1);
}

TEST(WatcherTest, CloseReleasesItsOwnCallbacksAndLeavesThoseOfOtherWatchers) {
  Watcher closed, open;
  const Wakeup wakeup;
  const auto calls = std::make_shared<std::atomic<int>>(0);
  closed.when_readable(wakeup.fd(), [calls] { ++*calls; });
  closed.after(3'600'000, [calls] { ++*calls; });
  open.when_readable(wakeup.fd(), [&calls] { *calls += 100; });
  closed.close();
  closed.after(0, [calls] { ++*calls; });
  EXPECT_EQ(calls.use_count(), 1);
  wakeup.signal();
  let_it_look(open);
  EXPECT_EQ(*calls, 100);
}

TEST(WatcherTest, ACallbackMayDestroyItsWatcher) {
  auto watcher = std::make_unique<Watcher>();
  bool ran_later = false;
  Watcher::call([&] {
    watcher->post([&] { watcher.reset(); });
    watcher->post([&] { ran_later = true; });
  });
  Watcher::call([] {});
  EXPECT_EQ(watcher, nullptr);
  EXPECT_FALSE(ran_later);
}

TEST(WatcherTest, TheLoopTakesNoSignalsOfTheProcess) {
  sigset_t blocked;
  Watcher::call([&] { ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked); });
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGPIPE}) EXPECT_EQ(sigismember(&blocked, signal), 1) << signal;
  EXPECT_EQ(sigismember(&blocked, SIGSEGV), 0);
}

}  // namespace
}  // namespace skein
