// Mutex, MutexLock and CondVar: the standard types with the annotations of clang's thread-safety analysis.
//
// Mark each field with GUARDED_BY, and each function that needs a lock with REQUIRES. tests/tidy/cpp_lint.py reports an
// access without the lock; GCC ignores the annotations.
#pragma once
#include <chrono>
#include <condition_variable>
#include <mutex>

#ifdef __clang__
#define SKEIN_LOCK_ATTRIBUTE(x) __attribute__((x))
#else
#define SKEIN_LOCK_ATTRIBUTE(x)
#endif
// Abseil, which gRPC includes, defines GUARDED_BY with the same meaning.
#ifndef GUARDED_BY
#define GUARDED_BY(mutex) SKEIN_LOCK_ATTRIBUTE(guarded_by(mutex))
#endif
#define REQUIRES(...) SKEIN_LOCK_ATTRIBUTE(requires_capability(__VA_ARGS__))
#define EXCLUDES(...) SKEIN_LOCK_ATTRIBUTE(locks_excluded(__VA_ARGS__))

namespace skein {

class SKEIN_LOCK_ATTRIBUTE(capability("mutex")) Mutex {
 public:
  void lock() SKEIN_LOCK_ATTRIBUTE(acquire_capability()) { native_.lock(); }
  void unlock() SKEIN_LOCK_ATTRIBUTE(release_capability()) { native_.unlock(); }

 private:
  friend class CondVar;
  std::mutex native_;
};

class SKEIN_LOCK_ATTRIBUTE(scoped_lockable) MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) SKEIN_LOCK_ATTRIBUTE(acquire_capability(mutex)) : mutex_{mutex} { mutex_.lock(); }
  ~MutexLock() SKEIN_LOCK_ATTRIBUTE(release_capability()) { mutex_.unlock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  Mutex& mutex_;
};

// Waits can end early. Callers test their condition in a loop, where the analysis sees the lock.
class CondVar {
 public:
  void wait(Mutex& mutex) REQUIRES(mutex) {
    std::unique_lock held{mutex.native_, std::adopt_lock};
    native_.wait(held);
    held.release();
  }
  // Returns false if the deadline has passed.
  bool wait_until(Mutex& mutex, std::chrono::steady_clock::time_point deadline) REQUIRES(mutex) {
    std::unique_lock held{mutex.native_, std::adopt_lock};
    const bool in_time = native_.wait_until(held, deadline) == std::cv_status::no_timeout;
    held.release();
    return in_time;
  }
  void notify_one() { native_.notify_one(); }
  void notify_all() { native_.notify_all(); }

 private:
  std::condition_variable native_;
};

}  // namespace skein
