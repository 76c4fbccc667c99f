// The watcher, with eventfds in the place of processes: both become readable once.
#include "runtime/system/watcher.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/eventfd.h>

#include <atomic>
#include <future>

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

}  // namespace
}  // namespace skein
