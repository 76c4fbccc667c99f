// RunQueue: the jobs that wait for a worker thread, first in, first out within each of three classes.
//
// At most `places` ordinary or bulk jobs run at a time. Urgent jobs go first and need no place, so with one worker more
// than places, they never wait for the end of another job. While ordinary jobs wait, bulk jobs get one turn in
// kBulkEvery.
//
// Waking a thread costs more than most steps of an actor. So while a worker is in a step, a few new jobs wake nobody:
// that worker returns for them. In case the step goes on for long, one idle worker (the standby) looks at the queue
// after `patience`. Without a standby, every job wakes a worker. A worker is the standby only while others take jobs,
// so an idle queue causes no wake-ups. Of the other idle workers, the one that ran last is woken first, because its
// stack and its allocator's cache are in the processor's cache. Threads: any.
#pragma once
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <utility>
#include <vector>

#include "actors/base/job_class.h"

namespace skein {

template <class Job>
class RunQueue {
 public:
  static constexpr unsigned kBulkEvery = 16;
  static constexpr std::size_t kFewJobs = 8;

  // Each worker thread owns one.
  struct Worker {
    bool is_running = false;
    bool has_place = false;
    std::uint64_t seen = 0;                   // `taken_` at its last look
    std::condition_variable* wake = nullptr;  // one of `wakes_`
  };

  RunQueue(unsigned places, std::chrono::microseconds patience) : patience_{patience}, free_places_{places} {}

  void push(Job job, JobClass kind = JobClass::ordinary) {
    std::unique_lock lock{mutex_};
    (kind == JobClass::urgent ? urgent_ : kind == JobClass::bulk ? bulk_ : ordinary_).push_back(std::move(job));
    if (!can_wait()) wake_one(lock);
  }

  Job pop(Worker& worker) {
    std::unique_lock lock{mutex_};
    end_step(worker);
    while (!can_start_one()) wait(worker, lock);
    ++running_;
    worker = {.is_running = true, .has_place = urgent_.empty(), .seen = ++taken_, .wake = worker.wake};
    if (worker.has_place) --free_places_;
    std::deque<Job>& jobs = worker.has_place ? next_with_place() : urgent_;
    Job job = std::move(jobs.front());
    jobs.pop_front();
    if (!can_wait()) wake_one(lock);
    return job;
  }

  // Around a part of a step that waits for the kernel: meanwhile, no job is left to this worker.
  void begin_blocking() {
    std::unique_lock lock{mutex_};
    --running_;
    if (!can_wait()) wake_one(lock);
  }
  void end_blocking() {
    const std::lock_guard lock{mutex_};
    ++running_;
  }

  // For a worker that will not call pop() again.
  void leave(const Worker& worker) {
    std::unique_lock lock{mutex_};
    end_step(worker);
    wake_one(lock);
  }

  // Removes jobs without running them; empty: none is left.
  std::deque<Job> drain() {
    const std::lock_guard lock{mutex_};
    return std::exchange(urgent_.empty() ? next_with_place() : urgent_, {});
  }

  bool has_standby() const {
    const std::lock_guard lock{mutex_};
    return has_standby_;
  }

 private:
  bool can_start_one() const { return !urgent_.empty() || (ordinary_.size() + bulk_.size() > 0 && free_places_ > 0); }
  bool can_wait() const { return running_ > 0 && has_standby_ && ordinary_.size() + bulk_.size() <= kFewJobs; }

  void end_step(const Worker& worker) {
    if (worker.is_running) --running_;
    if (worker.has_place) ++free_places_;
  }

  std::deque<Job>& next_with_place() {
    if (bulk_.empty() || ordinary_.empty()) return bulk_.empty() ? ordinary_ : bulk_;
    return ++contested_ % kBulkEvery == 0 ? bulk_ : ordinary_;
  }

  void wait(Worker& worker, std::unique_lock<std::mutex>& lock) {
    const bool others_work = std::exchange(worker.seen, taken_) != taken_;
    if (others_work && !has_standby_) {
      has_standby_ = true;
      standby_.wait_for(lock, patience_);
      has_standby_ = false;
    } else {
      if (worker.wake == nullptr) worker.wake = &wakes_.emplace_back();
      asleep_.push_back(worker.wake);
      worker.wake->wait(lock);
      std::erase(asleep_, worker.wake);
    }
  }

  // Unlocks first, so that the woken thread does not block at once. Further calls choose the same thread until it runs;
  // it wakes the next one if that is still needed.
  void wake_one(std::unique_lock<std::mutex>& lock) {
    if (!can_start_one()) return;
    std::condition_variable& idle = asleep_.empty() ? standby_ : *asleep_.back();
    lock.unlock();
    idle.notify_one();
  }

  const std::chrono::microseconds patience_;
  mutable std::mutex mutex_;  // guards all below
  std::condition_variable standby_;
  std::deque<std::condition_variable> wakes_;  // kept here, because a notification can come after its worker has ended
  std::vector<std::condition_variable*> asleep_;
  std::deque<Job> urgent_, ordinary_, bulk_;
  unsigned contested_ = 0;  // turns for which both ordinary and bulk jobs waited
  unsigned free_places_;
  std::uint64_t taken_ = 0;
  unsigned running_ = 0;
  bool has_standby_ = false;
};

}  // namespace skein
