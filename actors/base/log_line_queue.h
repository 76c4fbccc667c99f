// LogLineQueue: log lines of one order that have arrived at this node, between the session actor and the reading
// thread. Holds at most what the credit allows. Any thread.
#pragma once
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>

#include "events/proto/wire.pb.h"

namespace skein {

class LogLineQueue {
 public:
  void put(std::shared_ptr<const wire::LogLines> lines) {
    const std::lock_guard lock{mutex_};
    waiting_.push_back(std::move(lines));
    arrived_.notify_one();
    if (listener_) listener_();
  }
  // `listener` runs under the lock, so it must neither block nor use this queue.
  void on_arrival(std::function<void()> listener) {
    const std::lock_guard lock{mutex_};
    listener_ = std::move(listener);
  }
  std::shared_ptr<const wire::LogLines> take(std::chrono::milliseconds wait) {
    std::unique_lock lock{mutex_};
    if (waiting_.empty() && wait.count() <= 0) return nullptr;
    if (!arrived_.wait_for(lock, wait, [this] { return !waiting_.empty(); })) return nullptr;
    auto lines = std::move(waiting_.front());
    waiting_.pop_front();
    return lines;
  }

 private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<std::shared_ptr<const wire::LogLines>> waiting_;
  std::function<void()> listener_;
};

}  // namespace skein
