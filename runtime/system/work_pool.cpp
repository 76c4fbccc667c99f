#include "runtime/system/work_pool.h"

#include <spdlog/spdlog.h>

#include <exception>
#include <string_view>

namespace skein {
namespace {

constexpr std::size_t kPassedOver = 7;

}  // namespace

WorkPool::WorkPool(std::size_t threads) {
  for (std::size_t n = 0; n < threads; ++n) threads_.emplace_back([this] { serve(); });
}

void WorkPool::post(Job job, Urgency urgency) {
  {
    const std::lock_guard lock{mutex_};
    (urgency == Urgency::now ? jobs_ : can_wait_).push_back(std::move(job));
  }
  wake_.notify_one();
}

void WorkPool::close() {
  {
    const std::lock_guard lock{mutex_};
    closing_ = true;
  }
  wake_.notify_all();
  for (auto& thread : threads_) thread.join();
  threads_.clear();
}

WorkPool::Job WorkPool::take() {
  const bool turn = jobs_.empty() || (!can_wait_.empty() && passed_over_ == kPassedOver);
  passed_over_ = turn || can_wait_.empty() ? 0 : passed_over_ + 1;
  std::deque<Job>& from = turn ? can_wait_ : jobs_;
  Job job = std::move(from.front());
  from.pop_front();
  return job;
}

void WorkPool::serve() {
  std::unique_lock lock{mutex_};
  for (;;) {
    wake_.wait(lock, [this] { return closing_ || !jobs_.empty() || !can_wait_.empty(); });
    if (jobs_.empty() && can_wait_.empty()) return;
    auto job = take();
    lock.unlock();
    try {
      job();
    } catch (const std::exception& error) {
      spdlog::error("containers: a job has failed error={:?}", std::string_view{error.what()});
    }
    job = nullptr;  // what it holds goes before the lock is taken again
    lock.lock();
  }
}

void Lanes::post(const std::string& key, Job job, WorkPool::Urgency urgency) {
  {
    const std::lock_guard lock{mutex_};
    const auto [lane, idle] = lanes_.try_emplace(key);
    lane->second.push_back({std::move(job), urgency});
    if (!idle) return;
  }
  pool_.post([this, key] { run_next(key); }, urgency);
}

void Lanes::run_next(const std::string& key) {
  Job job;
  {
    const std::lock_guard lock{mutex_};
    auto& waiting = lanes_.at(key);
    job = std::move(waiting.front().job);
    waiting.pop_front();
  }
  job(Turn{nullptr, [this, key](void*) { finished(key); }});
}

void Lanes::finished(const std::string& key) {
  WorkPool::Urgency next{};
  {
    const std::lock_guard lock{mutex_};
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
  std::unique_lock lock{mutex_};
  idle_.wait(lock, [this] { return lanes_.empty(); });
}

}  // namespace skein
