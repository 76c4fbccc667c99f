#include "runtime/system/system_ports.h"

#include <sys/random.h>

#include <array>
#include <ctime>
#include <utility>

#include "events/base/check.h"

namespace skein {

WallTime SystemClock::now() const {
  std::timespec time{};
  clock_gettime(CLOCK_REALTIME, &time);
  return {static_cast<std::int64_t>(time.tv_sec) * 1'000'000'000 + time.tv_nsec};
}

std::int64_t SystemClock::steady_ns() const {
  std::timespec time{};
  clock_gettime(CLOCK_BOOTTIME, &time);
  return static_cast<std::int64_t>(time.tv_sec) * kSecondNs + time.tv_nsec;
}

// One call to the kernel serves many draws. What was drawn is wiped.
std::uint64_t SystemRng::next() {
  thread_local std::array<std::uint64_t, 32> drawn{};  // as much as getrandom gives without an interruption
  thread_local std::size_t left = 0;
  if (left == 0) {
    CHECK(getrandom(drawn.data(), sizeof drawn, 0) == sizeof drawn, "cannot get random bytes from the kernel");
    left = drawn.size();
  }
  return std::exchange(drawn.at(--left), 0);
}

}  // namespace skein
