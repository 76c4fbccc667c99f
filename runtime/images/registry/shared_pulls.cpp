#include "runtime/images/registry/shared_pulls.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

namespace skein::images {

struct SharedPulls::Shared {
  CondVar changed;
  std::vector<nlohmann::json> lines;
  std::optional<Result<std::string>> outcome;
};

Result<std::string> SharedPulls::run(const std::string& key, const Progress& progress, const Work& work) {
  std::shared_ptr<Shared> shared;
  bool is_first = false;
  {
    const MutexLock lock{mutex_};
    auto& running = running_[key];
    is_first = !running;
    if (is_first) running = std::make_shared<Shared>();
    shared = running;
  }
  return is_first ? lead(key, *shared, progress, work) : follow(*shared, progress);
}

Result<std::string> SharedPulls::lead(const std::string& key, Shared& shared, const Progress& progress,
                                      const Work& work) {
  auto outcome = work([&](const nlohmann::json& line) {
    {
      const MutexLock lock{mutex_};
      shared.lines.push_back(line);
    }
    shared.changed.notify_all();
    if (progress) progress(line);
  });
  const MutexLock lock{mutex_};
  running_.erase(key);
  shared.outcome = outcome;
  shared.changed.notify_all();
  return outcome;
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
