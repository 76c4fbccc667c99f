// Watched: the current version of an immutable value, like Published, for which readers can also wait.
//
// Its owner replaces it; any thread reads it. A reader that is slower than the owner skips versions. No caller's code
// runs under the lock, so it has no place in the order of locks.
#pragma once
#include <chrono>
#include <memory>
#include <utility>

#include "runtime/system/mutex.h"

namespace skein {

template <class T>
class Watched {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  Watched() = default;  // get() returns null until the first set()
  explicit Watched(T first) : value_{std::make_shared<const T>(std::move(first))} {}

  std::shared_ptr<const T> get() const {
    const MutexLock lock{mutex_};
    return value_;
  }
  void set(T next) { set_shared(std::make_shared<const T>(std::move(next))); }
  // The former version is released after the lock.
  void set_shared(std::shared_ptr<const T> next) {
    const MutexLock lock{mutex_};
    value_.swap(next);
    changed_.notify_all();
  }

  // Returns the first version seen for which `accepts(const T&)` is true, or null at the deadline.
  template <class Predicate>
  std::shared_ptr<const T> wait_until(const Predicate& accepts, Deadline deadline = Deadline::max()) const {
    for (std::shared_ptr<const T> seen = get();;) {
      if (seen && accepts(*seen)) return seen;
      std::shared_ptr<const T> next = wait_for_other(seen, deadline);
      if (next == seen) return nullptr;
      seen = std::move(next);
      if (std::chrono::steady_clock::now() >= deadline) return seen && accepts(*seen) ? seen : nullptr;
    }
  }

 private:
  std::shared_ptr<const T> wait_for_other(const std::shared_ptr<const T>& seen, Deadline deadline) const {
    const MutexLock lock{mutex_};
    while (value_ == seen)
      if (!changed_.wait_until(mutex_, deadline)) break;
    return value_;
  }

  mutable Mutex mutex_;
  mutable CondVar changed_;
  std::shared_ptr<const T> value_ GUARDED_BY(mutex_);
};

}  // namespace skein
