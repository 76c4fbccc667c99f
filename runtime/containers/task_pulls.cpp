#include "runtime/containers/task_pulls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "runtime/attempts/caught.h"

namespace skein {

void TaskPulls::join(const std::string& task, const std::string& key, Pull pull, Done done) {
  {
    const MutexLock lock{mutex_};
    if (!cancels_all_ && !cancelled_.contains(task)) {
      const auto [shared, is_first] = pulls_.try_emplace(key);
      shared->second.waiting.emplace(task, std::move(done));
      if (is_first && !is_suspended_)
        pullers_.post(
            [this, key, pull = std::move(pull), stop = shared->second.stop.get_token()] { run(key, pull, stop); });
      return;
    }
  }
  done(std::nullopt);
}

void TaskPulls::run(const std::string& key, const Pull& pull, const std::stop_token& stop) {
  if (stop.stop_requested()) return;
  const Outcome outcome = caught([&] { return pull(stop); });
  std::map<std::string, Done> waiting;
  {
    const MutexLock lock{mutex_};
    const auto shared = pulls_.find(key);
    // After a cancellation, the key may belong to a later pull.
    if (is_suspended_ || shared == pulls_.end() || shared->second.stop.get_token() != stop) return;
    waiting = std::move(shared->second.waiting);
    pulls_.erase(shared);
  }
  for (const auto& [task, done] : waiting) done(outcome);
}

void TaskPulls::begin_cancel(const std::string& task) {
  Done done;
  std::stop_source unwanted{std::nostopstate};
  {
    const MutexLock lock{mutex_};
    cancelled_.insert(task);
    const auto shared =
        std::ranges::find_if(pulls_, [&](const auto& each) { return each.second.waiting.contains(task); });
    if (shared == pulls_.end()) return;
    done = std::move(shared->second.waiting.extract(task).mapped());
    if (shared->second.waiting.empty()) unwanted = pulls_.extract(shared).mapped().stop;
  }
  unwanted.request_stop();
  done(std::nullopt);
}

void TaskPulls::suspend() {
  std::vector<std::stop_source> stops;
  {
    const MutexLock lock{mutex_};
    is_suspended_ = true;
    for (const auto& [key, shared] : pulls_) stops.push_back(shared.stop);
  }
  for (std::stop_source& stop : stops) stop.request_stop();
}

void TaskPulls::cancel_all() {
  {
    const MutexLock lock{mutex_};
    cancels_all_ = true;
  }
  cancel_waiting();
}

void TaskPulls::cancel_waiting() {
  std::map<std::string, Shared> pulls;
  {
    const MutexLock lock{mutex_};
    pulls.swap(pulls_);
  }
  for (auto& [key, shared] : pulls) {
    shared.stop.request_stop();
    for (const auto& [task, done] : shared.waiting) done(std::nullopt);
  }
}

void TaskPulls::end_cancel(const std::string& task) {
  const MutexLock lock{mutex_};
  cancelled_.extract(task);
}

}  // namespace skein
