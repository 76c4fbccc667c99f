#include "runtime/system/watcher.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <sys/wait.h>
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <future>
#include <map>
#include <set>
#include <utility>

#include "events/base/check.h"
#include "events/base/files.h"
#include "netmesh/base/event_loop.h"
#include "runtime/system/process.h"

namespace skein {
namespace {

constexpr std::int64_t kDelayMaxMs = std::int64_t{100} * 365 * 24 * 3600 * 1000;  // the clock's range is 292 years

// The new thread inherits the signal mask. Signals for the process must reach the thread that waits for them.
mesh::EventLoop* start_process_loop() {
  sigset_t blocked, before;
  sigfillset(&blocked);
  for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGSYS}) sigdelset(&blocked, fault);
  ::pthread_sigmask(SIG_SETMASK, &blocked, &before);
  auto* loop = new mesh::EventLoop;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return loop;
}

}  // namespace

// Never destroyed, because static objects and threads that are still running at exit may hold watchers.
mesh::EventLoop& process_loop() {
  static const pid_t owner = ::getpid();
  static mesh::EventLoop* const loop = start_process_loop();
  CHECK(::getpid() == owner, "a forked child cannot use the event loop of its parent");
  return *loop;
}

// The loop owns all of it but `closed`.
struct Watcher::State {
  mesh::EventLoop& loop = process_loop();
  std::atomic<bool> closed{false};
  std::set<int> descriptors;
  std::map<std::uint64_t, mesh::EventLoop::Timer> timers;
  std::uint64_t timers_made = 0;
};

Watcher::Watcher() : state_{std::make_shared<State>()} {}

void Watcher::post(Callback work) {
  if (state_->closed) return;
  state_->loop.post([state = state_, work = std::move(work)] {
    if (!state->closed) work();
  });
}

void Watcher::call(const Callback& work) {
  mesh::EventLoop& loop = process_loop();
  if (loop.is_current()) return work();
  const auto task = std::make_shared<std::packaged_task<void()>>([&work] { work(); });
  std::future<void> done = task->get_future();
  loop.post([task] { (*task)(); });
  done.get();
}

void Watcher::watch(UniqueFd process, Callback ended) {
  if (!process) return post(std::move(ended));
  watch_once(std::move(process), EPOLLIN, std::move(ended));
}

void Watcher::watch_process(const ProcessName& process, Callback ended) {
  UniqueFd fd = open_process(process);
  if (fd || !process.alive()) return watch(std::move(fd), std::move(ended));
  after(kNoDescriptorPauseMs, [this, process, ended = std::move(ended)] { watch_process(process, ended); });
}

void Watcher::watch_child(pid_t pid, Callback ended) {
  UniqueFd fd = open_child(pid);
  if (fd || !is_shortage(errno)) return watch(std::move(fd), std::move(ended));
  siginfo_t end = {};
  if (::waitid(P_PID, static_cast<id_t>(pid), &end, WEXITED | WNOHANG | WNOWAIT) == 0 && end.si_signo != 0)
    return post(std::move(ended));
  after(kNoDescriptorPauseMs, [this, pid, ended = std::move(ended)] { watch_child(pid, ended); });
}

void Watcher::when_readable(int fd, Callback ready) { when_ready(fd, EPOLLIN, std::move(ready)); }
void Watcher::when_writable(int fd, Callback ready) { when_ready(fd, EPOLLOUT, std::move(ready)); }

void Watcher::when_ready(int fd, std::uint32_t events, Callback ready) {
  UniqueFd copy{::fcntl(fd, F_DUPFD_CLOEXEC, 0)};
  if (!copy) return after(kNoDescriptorPauseMs, std::move(ready));
  watch_once(std::move(copy), events, std::move(ready));
}

// Posted even on the loop: a descriptor that is added in the middle of a round could get the event of an earlier one
// with the same number.
void Watcher::watch_once(UniqueFd fd, std::uint32_t events, Callback ready) {
  post([state = state_, owned = std::make_shared<UniqueFd>(std::move(fd)), events, ready = std::move(ready)]() mutable {
    const int number = owned->release();
    state->descriptors.insert(number);
    state->loop.watch(number, events, [state, number, ready = std::move(ready)](std::uint32_t) {
      state->descriptors.erase(number);
      state->loop.forget(number);
      if (!state->closed) ready();
    });
  });
}

void Watcher::after(std::int64_t delay_ms, Callback due) {
  const std::chrono::milliseconds delay{std::clamp<std::int64_t>(delay_ms, 0, kDelayMaxMs)};
  post([state = state_, delay, due = std::move(due)]() mutable {
    const std::uint64_t id = ++state->timers_made;
    state->timers[id] = state->loop.after(delay, [state, id, due = std::move(due)] {
      state->timers.erase(id);
      if (!state->closed) due();
    });
  });
}

void Watcher::close() {
  state_->closed = true;
  call([state = state_] {
    for (const int number : std::exchange(state->descriptors, {})) state->loop.forget(number);
    for (const auto& [id, timer] : std::exchange(state->timers, {})) state->loop.cancel(timer);
  });
}

}  // namespace skein
