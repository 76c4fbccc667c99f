// ChangeCount: a number for which many threads wait until it changes.
//
// All of them wake at once. After a condition variable, they would take its mutex one after the other, which for a
// thousand threads costs more than what they do then. Linux only (futex). Threads: any at once.
#pragma once
#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <limits>

namespace skein {

class ChangeCount {
 public:
  std::uint32_t now() const { return count_.load(); }

  void change() {
    ++count_;
    ::syscall(SYS_futex, &count_, FUTEX_WAKE_PRIVATE, std::numeric_limits<int>::max(), nullptr, nullptr, 0);
  }

  // Returns at once if the count is no longer `seen`. May return early.
  void wait(std::uint32_t seen, std::chrono::nanoseconds at_most) const {
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(at_most);
    const std::timespec time{seconds.count(), (at_most - seconds).count()};
    if (at_most.count() > 0) ::syscall(SYS_futex, &count_, FUTEX_WAIT_PRIVATE, seen, &time, nullptr, 0);
  }

 private:
  std::atomic<std::uint32_t> count_{0};
};

}  // namespace skein
