// Shifts the wall clock of one skeind; time namespaces shift only monotonic clocks.
//
// The file $SKEIN_CLOCK_SHIFT holds the seconds as a native 64-bit integer, and may be overwritten at any time. Waits
// until a wall time (gRPC, Abseil) are shifted back, so that they last as long as the caller means.
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdarg>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <ctime>

namespace {

const volatile std::int64_t* mapped_seconds = nullptr;

std::int64_t shift() { return mapped_seconds == nullptr ? 0 : *mapped_seconds; }

// Programs that only start skeind pass the library on; skeind's own children do not get it.
[[gnu::constructor]] void map_shift() {
  const char* const path = std::getenv("SKEIN_CLOCK_SHIFT");
  if (path == nullptr || std::strcmp(program_invocation_short_name, "skeind") != 0) return;
  const int file = ::open(path, O_RDONLY | O_CLOEXEC);
  void* const memory = ::mmap(nullptr, sizeof(std::int64_t), PROT_READ, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) std::abort();
  ::close(file);
  mapped_seconds = static_cast<const volatile std::int64_t*>(memory);
  ::unsetenv("LD_PRELOAD");
}

template <class Function>
Function* original(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

// Monotonic deadlines count from the start of the machine, so they are far smaller than any date of this century.
timespec true_deadline(timespec deadline) {
  constexpr std::time_t kYear2000 = 946'684'800;
  if (deadline.tv_sec > kYear2000) deadline.tv_sec -= shift();
  return deadline;
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* now) noexcept {
  static auto* const call = original<int(clockid_t, timespec*)>("clock_gettime");
  const int failed = call(clock, now);
  if (failed == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += shift();
  return failed;
}

int gettimeofday(timeval* now, void* zone) noexcept {
  static auto* const call = original<int(timeval*, void*)>("gettimeofday");
  const int failed = call(now, zone);
  now->tv_sec += shift();
  return failed;
}

std::time_t time(std::time_t* into) noexcept {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  if (into != nullptr) *into = now.tv_sec;
  return now.tv_sec;
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* deadline) {
  static auto* const call = original<int(pthread_cond_t*, pthread_mutex_t*, const timespec*)>("pthread_cond_timedwait");
  const timespec until = true_deadline(*deadline);
  return call(condition, mutex, &until);
}

long syscall(long number, ...) noexcept {
  static auto* const call = original<long(long, ...)>("syscall");
  std::array<void*, 6> words{};
  std::va_list given;
  va_start(given, number);
  for (void*& word : words) word = va_arg(given, void*);
  va_end(given);
  timespec until{};
  if (number == SYS_futex && (reinterpret_cast<long>(words[1]) & FUTEX_CLOCK_REALTIME) != 0 && words[3] != nullptr) {
    until = true_deadline(*static_cast<const timespec*>(words[3]));
    words[3] = &until;
  }
  return call(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}

}  // extern "C"
