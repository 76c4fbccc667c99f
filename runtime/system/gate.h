// Gate: the one way to shut a component down. It refuses new work and waits for the work that has begun.
//
// Work holds a Pass while it uses the component. Work that has to pause calls wait_for(), which close() interrupts.
// Threads: any. A thread that holds a Pass must not call close().
#pragma once
#include <chrono>
#include <cstddef>
#include <memory>

#include "runtime/system/mutex.h"

namespace skein {

class Gate {
 public:
  using Pass = std::shared_ptr<void>;  // its last copy leaves the gate

  Gate() = default;
  ~Gate() { close(); }
  Gate(const Gate&) = delete;
  Gate& operator=(const Gate&) = delete;

  // Returns null if the gate is closed.
  [[nodiscard]] Pass enter();
  // Refuses new work and interrupts wait_for(), but does not wait.
  void refuse();
  // Calls refuse() and waits until no Pass is left. May be called repeatedly.
  void close();
  bool is_closed() const;
  // Returns true after `pause`, or false as soon as the gate is closed.
  bool wait_for(std::chrono::nanoseconds pause) const;

 private:
  void leave();

  mutable Mutex mutex_;
  mutable CondVar changed_;
  std::size_t passes_ GUARDED_BY(mutex_) = 0;
  bool closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace skein
