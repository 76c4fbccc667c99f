#include "runtime/containers/standalone/standalone_restarts.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "runtime/containers/restart_rule.h"

namespace skein {

StandaloneRestarts::StandaloneRestarts(CrunExecutor& executor, Steps steps)
    : executor_{executor}, steps_{std::move(steps)}, thread_{[this] { run(); }} {}

void StandaloneRestarts::close() {
  {
    const std::lock_guard lock{mutex_};
    if (std::exchange(closed_, true)) return;
  }
  changed_.notify_all();
  thread_.join();
  starts_.close();
}

void StandaloneRestarts::begin_again(const ContainerRecord& ended) {
  const std::lock_guard lock{mutex_};
  wait(ended.task_id, ended.finished.ns - ended.started.ns);
}

// REQUIRES the mutex.
void StandaloneRestarts::wait(const std::string& task, std::int64_t ran_ns) {
  Waiting& waiting = containers_[task];
  if (waiting.due != Time::max()) return;
  waiting.delay_ms = next_restart_delay_ms(waiting.delay_ms, ran_ns);
  waiting.due = std::chrono::steady_clock::now() + std::chrono::milliseconds{waiting.delay_ms};
  changed_.notify_all();
}

bool StandaloneRestarts::forget(const TaskId& container) {
  const std::lock_guard lock{mutex_};
  const auto found = containers_.find(container.str());
  const bool waited = found != containers_.end() && found->second.due != Time::max();
  if (found != containers_.end()) containers_.erase(found);
  return waited;
}

void StandaloneRestarts::run() {
  std::unique_lock lock{mutex_};
  while (!closed_) {
    const Time now = std::chrono::steady_clock::now();
    Time next = now + std::chrono::hours{1};
    for (auto& [task, waiting] : containers_) {
      if (waiting.due <= now) {
        waiting.due = Time::max();
        starts_.post([this, task = task] { start(task); });
      } else {
        next = std::min(next, waiting.due);
      }
    }
    changed_.wait_until(lock, next);
  }
}

void StandaloneRestarts::start(const std::string& task) {
  const auto locked = steps_.lock(TaskId{task});
  {
    const std::lock_guard lock{mutex_};
    if (closed_ || !containers_.contains(task)) return;  // forget() was called meanwhile
  }
  begin(task);
}

// The container stays marked as waiting until it runs, so that others do not consider it ended.
void StandaloneRestarts::begin(const std::string& task) {
  const auto container = executor_.directory().of_task(task);
  if (!container || !container->restart.waiting) return;
  executor_.restart_is(TaskId{task}, {container->restart.count + 1, false, true});
  const Result<void> started = steps_.start(*container);
  if (started) return;
  spdlog::warn("containers: cannot restart container container={:?} error={:?}", container->name,
               started.refusal().text);
  const auto now = executor_.directory().of_task(task);
  if (!now || now->running) return;
  executor_.restart_is(TaskId{task}, {now->restart.count, false, true});
  const std::lock_guard lock{mutex_};
  wait(task, 0);
}

}  // namespace skein
