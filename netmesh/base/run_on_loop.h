// run_on_loop: runs work on an event loop's thread, and waits for it. Threads: any but the loop's.
//
// With post(), the loop may handle a packet that arrives after the call before it runs the work.
#pragma once
#include <future>

#include "netmesh/base/event_loop.h"

namespace skein::mesh {

inline void run_on_loop(EventLoop& loop, const EventLoop::Work& work) {
  std::promise<void> done;
  const std::future<void> is_done = done.get_future();
  loop.post([&] {
    work();
    done.set_value();
  });
  is_done.wait();
}

}  // namespace skein::mesh
