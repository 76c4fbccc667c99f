// run_on_loop: has an event loop do some work, and waits for it. Threads: any but the loop's.
//
// After post() alone, the loop may still handle a later packet first.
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
