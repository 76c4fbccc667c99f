#include "runtime/containers/standalone/standalone_health.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "actors/plan/service/health_watch.h"
#include "runtime/containers/system_time.h"

namespace skein {
namespace {

constexpr std::int64_t kMillisecond = 1'000'000;
constexpr std::chrono::hours kNothingDue{1};

// Monotonic: setting the machine's clock does not change the intervals.
std::int64_t health_clock_ns() {
  return std::chrono::nanoseconds{std::chrono::steady_clock::now().time_since_epoch()}.count();
}

}  // namespace

struct StandaloneHealth::Watched {
  std::mutex mutex;  // guards the rest
  std::condition_variable changed;
  std::map<std::string, plan::HealthWatch> containers;  // by task id
  bool closed = false;

  // Waits for the next check that is due and marks it as begun; nullopt: closed.
  std::optional<std::pair<std::string, HealthConfig>> next();
  void answered(CrunExecutor& executor, const std::string& id, const Result<int>& code);
};

std::optional<std::pair<std::string, HealthConfig>> StandaloneHealth::Watched::next() {
  std::unique_lock lock{mutex};
  while (!closed) {
    const std::int64_t now = health_clock_ns();
    std::chrono::nanoseconds wait = kNothingDue;
    for (auto& [id, watch] : containers) {
      if (watch.begin_if_due(now)) return std::pair{id, watch.check()};
      if (watch.due_at_ns() != 0) wait = std::min(wait, std::chrono::nanoseconds{watch.due_at_ns() - now});
    }
    changed.wait_for(lock, wait);
  }
  return std::nullopt;
}

void StandaloneHealth::Watched::answered(CrunExecutor& executor, const std::string& id, const Result<int>& code) {
  const std::lock_guard lock{mutex};
  const auto found = containers.find(id);
  if (found == containers.end()) return;
  const bool asked = code || code.refusal().code == Errc::fault;  // a fault: it failed, or took too long
  const auto container = executor.directory().of_task(id);
  if (!asked && !(container && container->running)) {
    containers.erase(found);
    return;
  }
  found->second.answered(asked ? std::optional{code && *code == 0} : std::nullopt, health_clock_ns());
  executor.health_is(TaskId{id}, found->second.health(), found->second.failing());
  changed.notify_all();
}

StandaloneHealth::StandaloneHealth(CrunExecutor& executor)
    : executor_{executor}, watched_{std::make_shared<Watched>()}, thread_{[this] { run(executor_, watched_); }} {}

StandaloneHealth::~StandaloneHealth() {
  {
    const std::lock_guard lock{watched_->mutex};
    watched_->closed = true;
    watched_->containers.clear();
  }
  watched_->changed.notify_all();
  thread_.join();
}

void StandaloneHealth::watch(const ContainerRecord& container) {
  const auto check = plan::health_check(container.task->spec().container(), container.image_health);
  if (!check) return;
  if (!container.running) return executor_.health_is(TaskId{container.task_id}, Health::unhealthy, 0);
  const std::int64_t now = health_clock_ns();
  const std::int64_t started = now - std::max<std::int64_t>(0, system_time().ns - container.started.ns);
  {
    const std::lock_guard lock{watched_->mutex};
    watched_->containers.insert_or_assign(container.task_id, plan::HealthWatch{*check, Health::starting, started, now});
  }
  executor_.health_is(TaskId{container.task_id}, Health::starting, 0);
  watched_->changed.notify_all();
}

void StandaloneHealth::run(CrunExecutor& executor, const std::shared_ptr<Watched>& watched) {
  while (const auto due = watched->next())
    executor.exec_health(
        TaskId{due->first}, plan::health_command(due->second),
        std::max<std::int64_t>(1, due->second.timeout_ns() / kMillisecond),
        [&executor, watched, id = due->first](const Result<int>& code) { watched->answered(executor, id, code); });
}

}  // namespace skein
