#include "runtime/node/daemon_signals.h"

#include <csignal>

#include "runtime/node/process_memory.h"

namespace skein {
namespace {

sigset_t awaited_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, kShutdownSignal}) sigaddset(&set, signal);
  return set;
}

// systemd sends SIGTERM right after it, and the kernel delivers the lower number first.
bool is_shutdown_pending() {
  sigset_t pending;
  return ::sigpending(&pending) == 0 && sigismember(&pending, kShutdownSignal) == 1;
}

}  // namespace

void block_signals() {
  const sigset_t set = awaited_signals();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
}

int next_signal(const std::function<void()>& each_second) {
  constexpr timespec kSecond{1, 0};
  const sigset_t set = awaited_signals();
  for (unsigned seconds = 1;; ++seconds) {
    if (const int signal = ::sigtimedwait(&set, nullptr, &kSecond); signal > 0)
      return is_shutdown_pending() ? kShutdownSignal : signal;
    each_second();
    if (seconds % 60 == 0) unmap_unused_code();
  }
}

}  // namespace skein
