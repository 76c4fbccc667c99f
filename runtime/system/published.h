// Published: the current version of an immutable value. Its owner replaces it; any thread reads it.
//
// A reader keeps the version that it got for as long as it likes. No caller's code runs under the lock, so it has no
// place in the order of locks. There is no read-modify-write: a value with several writers needs an owner.
#pragma once
#include <memory>
#include <utility>

#include "runtime/system/mutex.h"

namespace skein {

template <class T>
class Published {
 public:
  Published() = default;  // get() returns null until the first set()
  explicit Published(T first) : value_{std::make_shared<const T>(std::move(first))} {}

  std::shared_ptr<const T> get() const {
    const MutexLock lock{mutex_};
    return value_;
  }
  void set(T next) { set_shared(std::make_shared<const T>(std::move(next))); }
  // The former version is released after the lock.
  void set_shared(std::shared_ptr<const T> next) {
    const MutexLock lock{mutex_};
    value_.swap(next);
  }

 private:
  mutable Mutex mutex_;
  std::shared_ptr<const T> value_ GUARDED_BY(mutex_);
};

}  // namespace skein
