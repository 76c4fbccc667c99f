#include "runtime/containers/task_pulls.h"

#include <algorithm>
#include <utility>

#include "runtime/attempts/caught.h"

namespace skein {

void TaskPulls::join(const std::string& task, const std::string& key, Pull pull, Done done) {
  {
    const MutexLock lock{mutex_};
    if (!cancelled_.contains(task)) {
      const auto [shared, is_first] = pulls_.try_emplace(key);
      shared->second.waiting.emplace(task, std::move(done));
      if (is_first)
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
    if (shared == pulls_.end() || shared->second.stop.get_token() != stop) return;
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

void TaskPulls::end_cancel(const std::string& task) {
  const MutexLock lock{mutex_};
  cancelled_.extract(task);
}

}  // namespace skein
