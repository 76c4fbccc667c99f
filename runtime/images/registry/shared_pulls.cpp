#include "runtime/images/registry/shared_pulls.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

#include "runtime/attempts/caught.h"
#include "runtime/system/work_pool.h"

namespace skein::images {

struct SharedPulls::Shared {
  CondVar changed;
  std::vector<nlohmann::json> lines;
  std::optional<Result<std::string>> outcome;
  std::size_t callers = 0;  // that have not stopped
  std::stop_source stop;
};

Result<std::string> SharedPulls::run(const std::string& key, const Progress& progress, const std::stop_token& stop,
                                     const Work& work) {
  std::shared_ptr<Shared> shared;
  bool is_first = false;
  {
    const MutexLock lock{mutex_};
    auto& running = running_[key];
    is_first = !running;
    if (is_first) running = std::make_shared<Shared>();
    shared = running;
    ++shared->callers;
  }
  const std::stop_callback on_stop{stop, [&] { leave(key, *shared); }};
  WorkPool worker{1};
  if (is_first) worker.post([&] { lead(key, *shared, work); });
  return follow(*shared, progress);
}

void SharedPulls::leave(const std::string& key, Shared& shared) {
  {
    const MutexLock lock{mutex_};
    if (--shared.callers > 0 || shared.outcome) return;
    running_.erase(key);  // a later caller starts another pull
  }
  shared.stop.request_stop();
}

void SharedPulls::lead(const std::string& key, Shared& shared, const Work& work) {
  const Progress report = [&](const nlohmann::json& line) {
    {
      const MutexLock lock{mutex_};
      shared.lines.push_back(line);
    }
    shared.changed.notify_all();
  };
  auto outcome = caught([&] { return work(report, shared.stop.get_token()); });
  const MutexLock lock{mutex_};
  if (shared.callers > 0) running_.erase(key);
  shared.outcome = outcome;
  shared.changed.notify_all();
}

Result<std::string> SharedPulls::follow(Shared& shared, const Progress& progress) {
  for (std::size_t seen = 0;; ++seen) {
    nlohmann::json line;
    {
      const MutexLock lock{mutex_};
      while (!shared.outcome && seen == shared.lines.size()) shared.changed.wait(mutex_);
      if (seen == shared.lines.size()) return *shared.outcome;
      line = shared.lines[seen];
    }
    if (progress) progress(line);  // without the lock: a slow listener holds up nobody else
  }
}

}  // namespace skein::images
