// Wakeup: lets any thread wake one that waits in poll(2) or epoll(7). Source: eventfd(2).
//
// The waiter calls clear() first and then looks for work, so that no signal is lost.
#pragma once
#include <sys/eventfd.h>

#include "events/base/unique_fd.h"

namespace skein {

class Wakeup {
 public:
  // Readable from signal() until clear(). Negative if the process had no descriptor left.
  int fd() const { return event_.get(); }
  void signal() const { ::eventfd_write(fd(), 1); }
  void clear() const {
    eventfd_t count = 0;
    ::eventfd_read(fd(), &count);
  }

 private:
  const UniqueFd event_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
};

}  // namespace skein
