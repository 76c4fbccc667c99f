// NodeNotices: notices for `docker events` about this node's own containers, volumes and images.
//
// It keeps the newest kKept notices since the daemon started, in order, and lets readers wait for the next one. It is
// not a log: changes of the cluster come from the cluster's log (event_narrator.h), however old they are. Threads: any
// at once; notify() does not block.
#pragma once
#include <chrono>
#include <cstdint>
#include <deque>
#include <vector>

#include "runtime/api/streams/event_narrator.h"
#include "runtime/system/mutex.h"

namespace skein {

class NodeNotices {
 public:
  static constexpr std::size_t kKept = 1000;

  void notify(Notice notice);
  // Removes the labels and the commands of `exec` from the notices about that service's containers.
  void erase_values(const std::string& service_id);

  // A reader's position: the number of notices before it.
  struct Cursor {
    std::uint64_t count = 0;
    bool has_begun = false;    // else it asks for all that are kept
    std::uint64_t missed = 0;  // before those of the last next(), because the reader was too slow
  };
  Cursor end() const;
  // The kept notices from `cursor` on, and moves `cursor` after them; empty if none came within `wait`.
  std::vector<Notice> next(Cursor& cursor, std::chrono::milliseconds wait) const;

  // The time since which all notices are kept: that of begin_at(), or later if there were more than kKept.
  std::int64_t complete_since_ns() const;
  void begin_at(std::int64_t at_ns);

 private:
  mutable Mutex mutex_;
  mutable CondVar grown_;
  std::deque<Notice> kept_ GUARDED_BY(mutex_);
  std::uint64_t count_ GUARDED_BY(mutex_) = 0;  // of all notices so far
  std::int64_t complete_since_ns_ GUARDED_BY(mutex_) = 0;
};

}  // namespace skein
