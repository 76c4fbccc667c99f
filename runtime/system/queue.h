// Queue: hands values from threads to threads, in order. Its capacity bounds the memory and slows the producers down.
//
// After close() nothing is added, but what is queued can still be taken. Threads: any.
#pragma once
#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>
#include <utility>

#include "runtime/system/mutex.h"

namespace skein {

template <class T>
class Queue {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  explicit Queue(std::size_t capacity) : capacity_{capacity} {}

  // Waits while the queue is full. Returns false if it is closed, or still full at the deadline.
  bool push(T value, Deadline deadline = Deadline::max()) {
    const MutexLock lock{mutex_};
    while (!closed_ && values_.size() >= capacity_)
      if (!wait(has_room_, deadline)) break;
    if (closed_ || values_.size() >= capacity_) return false;
    values_.push_back(std::move(value));
    has_values_.notify_one();
    return true;
  }
  // Returns false if the queue is full or closed.
  bool try_push(T value) { return push(std::move(value), Deadline::min()); }

  // Returns nothing if the queue is empty at the deadline, or empty and closed.
  std::optional<T> pop(Deadline deadline = Deadline::max()) {
    const MutexLock lock{mutex_};
    while (!closed_ && values_.empty())
      if (!wait(has_values_, deadline)) break;
    if (values_.empty()) return std::nullopt;
    std::optional<T> value{std::move(values_.front())};
    values_.pop_front();
    has_room_.notify_one();
    return value;
  }
  std::optional<T> try_pop() { return pop(Deadline::min()); }

  // Wakes all who wait. May be called repeatedly.
  void close() {
    const MutexLock lock{mutex_};
    closed_ = true;
    has_values_.notify_all();
    has_room_.notify_all();
  }
  bool is_closed() const {
    const MutexLock lock{mutex_};
    return closed_;
  }
  std::size_t size() const {
    const MutexLock lock{mutex_};
    return values_.size();
  }

 private:
  bool wait(CondVar& change, Deadline deadline) REQUIRES(mutex_) {
    return deadline != Deadline::min() && change.wait_until(mutex_, deadline);
  }

  const std::size_t capacity_;
  mutable Mutex mutex_;
  CondVar has_values_, has_room_;
  std::deque<T> values_ GUARDED_BY(mutex_);
  bool closed_ GUARDED_BY(mutex_) = false;
};

}  // namespace skein
