#include "runtime/system/work_pool.h"

#include <pthread.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <exception>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include "events/base/check.h"
#include "runtime/system/process.h"
#include "runtime/system/stall_detector.h"

namespace skein {
namespace {

constexpr std::size_t kPassedOver = 7;
constexpr std::size_t kStalledMax = 1024;  // further jobs that hang keep their places
constexpr std::int64_t kStartRetryMs = 500;

thread_local const WorkPool* current_pool = nullptr;

}  // namespace

// The pool's mutex guards all of it.
struct WorkPool::Worker {
  WorkPool* pool = nullptr;
  pthread_t thread{};
  std::list<Worker>::iterator position;
  CondVar wake;
  bool woken = true;  // counted in on_the_way_
  bool has_job = false;
  bool has_place = false;  // counted in running_
  StallDetector detector;
};

WorkPool::WorkPool(std::size_t places, Stalls stalls) : WorkPool{places, stalls, Threads{}} {}

WorkPool::WorkPool(std::size_t places, Stalls stalls, const Threads& threads)
    : places_{places}, stalls_{stalls}, threads_{threads} {
  CHECK(places > 0);
}

WorkPool::~WorkPool() { close(); }

bool WorkPool::is_current() const { return current_pool == this; }

void WorkPool::post(Job job, Urgency urgency) {
  CHECK(job != nullptr);
  const MutexLock lock{mutex_};
  if (phase_ == Phase::closed) return;
  (urgency == Urgency::now ? jobs_ : can_wait_).push_back(std::move(job));
  dispatch();
}

void WorkPool::post_after(std::chrono::nanoseconds delay, Job job) {
  watcher_.after(std::chrono::ceil<std::chrono::milliseconds>(delay).count(), [this, job = std::move(job)]() mutable {
    const MutexLock lock{mutex_};
    if (phase_ != Phase::open) return;
    jobs_.push_back(std::move(job));
    dispatch();
  });
}

void WorkPool::close() {
  CHECK(!is_current(), "a job cannot close its own pool");
  {
    const MutexLock lock{mutex_};
    if (phase_ == Phase::open) phase_ = Phase::closing;
    for (Worker* worker : idle_) worker->wake.notify_one();
  }
  Watcher::call([this] { start_threads(); });  // the caller may be the event loop, which is about to wait
  {
    const MutexLock lock{mutex_};
    while (!workers_.empty() || !jobs_.empty() || !can_wait_.empty()) drained_.wait(mutex_);
    phase_ = Phase::closed;
  }
  watcher_.close();
  join_ended();
}

// Jobs that have a free place, but no thread on its way to them.
std::size_t WorkPool::startable_jobs() const {
  const std::size_t startable = std::min(jobs_.size() + can_wait_.size(), places_ - running_);
  return startable - std::min(startable, on_the_way_);
}

void WorkPool::dispatch() {
  while (startable_jobs() > 0 && !idle_.empty()) {
    Worker* worker = idle_.back();
    idle_.pop_back();
    worker->woken = true;
    ++on_the_way_;
    worker->wake.notify_one();
  }
  if (startable_jobs() > 0 && !std::exchange(start_posted_, true)) watcher_.post([this] { start_threads(); });
  const bool jobs_wait = jobs_.size() + can_wait_.size() > places_ - running_;
  if (stalls_ == Stalls::replaced && jobs_wait && !std::exchange(stall_check_posted_, true)) {
    last_progress_ = std::chrono::steady_clock::now();
    watcher_.after(StallDetector::kPeriod.count(), [this] { find_stalls(); });
  }
}

// std::thread cannot set a stack size.
int WorkPool::start_thread(Worker& worker) {
  const auto body = [](void* argument) -> void* {
    auto* own = static_cast<Worker*>(argument);
    own->pool->serve(*own);
    return nullptr;
  };
  worker.pool = this;
  pthread_attr_t attributes;
  ::pthread_attr_init(&attributes);
  if (threads_.stack_bytes > 0) ::pthread_attr_setstacksize(&attributes, threads_.stack_bytes);
  const int error = ::pthread_create(&worker.thread, &attributes, body, &worker);
  ::pthread_attr_destroy(&attributes);
  return error;
}

void WorkPool::start_threads() {
  const MutexLock lock{mutex_};
  start_posted_ = false;
  while (startable_jobs() > 0) {
    Worker& worker = workers_.emplace_back();
    worker.position = std::prev(workers_.end());
    if (const int error = start_thread(worker); error != 0) {
      spdlog::warn("threads: cannot start a thread; jobs wait error={:?}", std::generic_category().message(error));
      workers_.pop_back();
      start_posted_ = true;
      return watcher_.after(kStartRetryMs, [this] { start_threads(); });
    }
    ++on_the_way_;
  }
}

void WorkPool::join_ended() {
  std::list<Worker> ended;
  {
    const MutexLock lock{mutex_};
    ended.swap(ended_);
  }
  for (const Worker& worker : ended) ::pthread_join(worker.thread, nullptr);
}

void WorkPool::find_stalls() {
  const MutexLock lock{mutex_};
  if (jobs_.empty() && can_wait_.empty()) {
    stall_check_posted_ = false;
    return;
  }
  const auto patience = StallDetector::patience(std::chrono::steady_clock::now() - last_progress_);
  for (Worker& worker : workers_) {
    if (!worker.has_place || worker.detector.sample() < patience) continue;
    if (workers_.size() - idle_.size() >= places_ + kStalledMax) break;
    worker.has_place = false;
    --running_;
  }
  dispatch();
  watcher_.after(StallDetector::kPeriod.count(), [this] { find_stalls(); });
}

WorkPool::Job WorkPool::take() {
  const bool turn = jobs_.empty() || (!can_wait_.empty() && passed_over_ == kPassedOver);
  passed_over_ = turn || can_wait_.empty() ? 0 : passed_over_ + 1;
  std::deque<Job>& from = turn ? can_wait_ : jobs_;
  Job job = std::move(from.front());
  from.pop_front();
  return job;
}

// Gives back the place of the worker's last job and waits for the next one. Returns null if the thread is to end.
WorkPool::Job WorkPool::next_job(Worker& worker) {
  const MutexLock lock{mutex_};
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(worker.has_place, false)) --running_;
  if (std::exchange(worker.has_job, false)) last_progress_ = now;
  for (auto deadline = now + threads_.idle_time;;) {
    if (std::exchange(worker.woken, false)) --on_the_way_;
    if (running_ < places_ && (!jobs_.empty() || !can_wait_.empty())) {
      worker.has_job = worker.has_place = true;
      ++running_;
      worker.detector.reset();
      return take();
    }
    if (std::chrono::steady_clock::now() >= deadline) {
      if (!thread_has_children()) break;
      deadline = std::chrono::steady_clock::now() + threads_.idle_time;
    }
    // While the pool closes, jobs that still run may wait for a program of this thread.
    if (phase_ != Phase::open && (workers_.size() == idle_.size() + 1 || !thread_has_children())) break;
    idle_.push_back(&worker);
    worker.wake.wait_until(mutex_, deadline);
    if (!worker.woken) std::erase(idle_, &worker);
  }
  ended_.splice(ended_.end(), workers_, worker.position);
  watcher_.post([this] { join_ended(); });
  if (phase_ != Phase::open && !idle_.empty()) idle_.back()->wake.notify_one();
  if (workers_.empty()) drained_.notify_all();
  return nullptr;
}

void WorkPool::serve(Worker& worker) {
  current_pool = this;
  worker.detector.attach();
  while (const Job job = next_job(worker)) {
    try {
      job();
    } catch (const std::exception& error) {
      spdlog::error("threads: a job has failed error={:?}", std::string_view{error.what()});
    }
  }
}

void run_in_parallel(std::size_t count, const std::function<void(std::size_t)>& work) {
  if (count == 0) return;
  std::vector<std::packaged_task<void()>> tasks;
  std::vector<std::future<void>> results;
  tasks.reserve(count);
  results.reserve(count);
  WorkPool pool{count};
  for (std::size_t index = 0; index < count; ++index) {
    results.push_back(tasks.emplace_back([&work, index] { work(index); }).get_future());
    pool.post(std::ref(tasks.back()));
  }
  pool.close();
  for (auto& result : results) result.get();
}

void detail::run_on_new_thread(const std::function<void()>& work) {
  process_loop();  // must not be started by the new thread, whose namespaces it would keep
  std::thread{work}.join();
}

void Lanes::post(const std::string& key, Job job, WorkPool::Urgency urgency) {
  {
    const MutexLock lock{mutex_};
    const auto [lane, idle] = lanes_.try_emplace(key);
    lane->second.push_back({std::move(job), urgency});
    if (!idle) return;
  }
  pool_.post([this, key] { run_next(key); }, urgency);
}

void Lanes::run_next(const std::string& key) {
  Job job;
  {
    const MutexLock lock{mutex_};
    auto& waiting = lanes_.at(key);
    job = std::move(waiting.front().job);
    waiting.pop_front();
  }
  job(Turn{nullptr, [this, key](void*) { finished(key); }});
}

void Lanes::finished(const std::string& key) {
  WorkPool::Urgency next{};
  {
    const MutexLock lock{mutex_};
    const auto lane = lanes_.find(key);
    if (lane->second.empty()) {
      lanes_.erase(lane);
      if (lanes_.empty()) idle_.notify_all();
      return;
    }
    next = lane->second.front().urgency;
  }
  pool_.post([this, key] { run_next(key); }, next);
}

void Lanes::wait_until_idle() {
  const MutexLock lock{mutex_};
  while (!lanes_.empty()) idle_.wait(mutex_);
}

}  // namespace skein
