// Watcher: a handle on the one event loop of the process, which sees processes end, descriptors become ready and timers
// come due.
//
// Callbacks of all watchers run on the loop's thread, one at a time, and must be quick: post to a pool, send a message,
// write to a non-blocking socket. Each is called at most once, and never from inside the call that registers it.
// Threads: any may call any method. call() and close() wait for the loop, so their caller must hold no lock that a
// callback takes. Units: milliseconds of the steady clock.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>

#include "events/base/unique_fd.h"

namespace skein {
namespace mesh {
class EventLoop;
}

// The loop itself, for servers that keep many sockets on it. It starts at the first call and runs until the process
// exits. Its thread blocks all asynchronous signals, and has the namespaces and the priority of the first caller.
// A forked child must not use it.
mesh::EventLoop& process_loop();

struct ProcessName;

inline constexpr std::int64_t kNoDescriptorPauseMs = 100;

class Watcher {
 public:
  using Callback = std::function<void()>;
  Watcher();
  ~Watcher() { close(); }
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;

  // Calls `ended` when the process behind `process` (open_process) has ended, or at once if `process` is empty.
  void watch(UniqueFd process, Callback ended);
  // The same, and they try again while no descriptor is free. Nobody may have waited for the child.
  void watch_process(const ProcessName& process, Callback ended);
  void watch_child(pid_t pid, Callback ended);
  // Call `ready` when the socket, pipe or other pollable descriptor is ready or has failed. The caller keeps `fd` and
  // may close it: the watcher holds a duplicate until the call or close(). If no duplicate can be had, `ready` is
  // called after a short pause, so it must not block on `fd`.
  void when_readable(int fd, Callback ready);
  void when_writable(int fd, Callback ready);
  void after(std::int64_t delay_ms, Callback due);
  // Runs `work` on the loop, in the order of the calls.
  void post(Callback work);
  // Runs `work` on the loop and waits for it, even after close(). On the loop it runs at once.
  static void call(const Callback& work);
  // Drops the callbacks that still wait. None runs after it returns, and later ones are dropped too. May be called
  // repeatedly, and from a callback.
  void close();

 private:
  struct State;
  void when_ready(int fd, std::uint32_t events, Callback ready);
  void watch_once(UniqueFd fd, std::uint32_t events, Callback ready);

  std::shared_ptr<State> state_;
};

}  // namespace skein
