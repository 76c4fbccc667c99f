// RunQueue: the jobs that wait for a worker thread, first in, first out.
//
// At most `places` ordinary jobs run at a time. Urgent jobs go first and need no place, so with one worker more than
// places, they never wait for the end of an ordinary job.
//
// Waking a thread costs more than most steps of an actor, and most steps end by making one other actor runnable. So the
// first job that a worker adds during a step wakes nobody: that worker returns for it. In case the step goes on for
// long, one idle worker (the standby) looks at the queue after `patience`. Without a standby, every job wakes a worker.
// A worker is the standby only while others take jobs, so an idle queue causes no wake-ups. Threads: any.
#pragma once
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <utility>

namespace skein {

template <class Job>
class RunQueue {
 public:
  // Each worker thread owns one.
  struct Worker {
    bool has_added = false;  // during its current step
    bool has_place = false;
    std::uint64_t seen = 0;  // `taken_` at its last look
  };

  RunQueue(unsigned places, std::chrono::microseconds patience) : patience_{patience}, free_places_{places} {}

  // `from`: the calling worker; null on other threads.
  void push(Job job, Worker* from, bool is_urgent = false) {
    std::unique_lock lock{mutex_};
    (is_urgent ? urgent_ : ordinary_).push_back(std::move(job));
    const bool is_first = from != nullptr && !std::exchange(from->has_added, true);
    if (!is_first || !has_standby_) wake_one(lock);
  }

  Job pop(Worker& worker) {
    std::unique_lock lock{mutex_};
    if (worker.has_place) ++free_places_;
    while (!can_start_one()) wait(worker, lock);
    worker = {.has_place = urgent_.empty(), .seen = ++taken_};
    if (worker.has_place) --free_places_;
    std::deque<Job>& jobs = worker.has_place ? ordinary_ : urgent_;
    Job job = std::move(jobs.front());
    jobs.pop_front();
    wake_one(lock);  // further jobs may have counted on this worker
    return job;
  }

  // For a worker that will not call pop() again.
  void leave(const Worker& worker) {
    std::unique_lock lock{mutex_};
    if (worker.has_place) ++free_places_;
    wake_one(lock);
  }

  // Removes jobs without running them; empty: none is left.
  std::deque<Job> drain() {
    const std::lock_guard lock{mutex_};
    return std::exchange(urgent_.empty() ? ordinary_ : urgent_, {});
  }

  bool has_standby() const {
    const std::lock_guard lock{mutex_};
    return has_standby_;
  }

 private:
  bool can_start_one() const { return !urgent_.empty() || (!ordinary_.empty() && free_places_ > 0); }

  void wait(Worker& worker, std::unique_lock<std::mutex>& lock) {
    const bool others_work = std::exchange(worker.seen, taken_) != taken_;
    if (others_work && !has_standby_) {
      has_standby_ = true;
      standby_.wait_for(lock, patience_);
      has_standby_ = false;
    } else {
      ++asleep_;
      sleepers_.wait(lock);
      --asleep_;
    }
  }

  // Unlocks first, so that the woken thread does not block at once.
  void wake_one(std::unique_lock<std::mutex>& lock) {
    if (!can_start_one()) return;
    std::condition_variable& idle = asleep_ > 0 ? sleepers_ : standby_;
    lock.unlock();
    idle.notify_one();
  }

  const std::chrono::microseconds patience_;
  mutable std::mutex mutex_;  // guards all below
  std::condition_variable sleepers_, standby_;
  std::deque<Job> ordinary_, urgent_;
  unsigned free_places_;
  std::uint64_t taken_ = 0;
  unsigned asleep_ = 0;
  bool has_standby_ = false;
};

}  // namespace skein
