#include "tools/skein/format/stall.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "events/domain/reasons.h"
#include "events/domain/restart_delay.h"
#include "events/domain/service.h"
#include "events/domain/task_state.h"
#include "tools/skein/format/rows.h"

namespace skein::cli {
namespace {

constexpr std::size_t kFailuresOfStall = 3;
constexpr std::int64_t kEarlyEnd_ns = 60 * kSecondNs;
constexpr std::int64_t kFailureCounts_ns = 900 * kSecondNs;  // three times the longest back-off
constexpr std::int64_t kStallPatience_ns = 30 * kSecondNs;

bool has_failed(const Task& task) {
  return task.status().state() == TASK_FAILED || task.status().state() == TASK_REJECTED;
}

// With a long restart delay, a program that ends with 0 is a periodic job.
bool has_ended_early(const ServiceSpec& spec, const Task& task) {
  const bool quits = task.status().state() == TASK_COMPLETE && !service::is_job(spec) &&
                     restart_delay::first_ns(spec) < kStallPatience_ns;
  return (has_failed(task) || quits) &&
         (task.running_since_ns() == 0 || task.status().at_ns() - task.running_since_ns() < kEarlyEnd_ns);
}

bool needs_help(TaskStatus::Reason reason) {
  return reason == TaskStatus::NO_SUITABLE_NODE || reason == TaskStatus::DEPENDENCY_MISSING ||
         reason == TaskStatus::DEPENDENCY_CYCLE || reason == TaskStatus::VOLUME_BLOCKED ||
         reason == TaskStatus::LACKS_ADDRESS;
}

std::string failure_words(const Seen& seen, const Task& task) {
  const std::string& error = task.status().error();
  return task_label(seen.tasks, task) + ": " + (error.empty() ? "it exited with 0" : error);
}

}  // namespace

// A cause may be gone since the last failure, or go soon: a database without a health check may still be starting. So
// the last failure must be late in the wait, and a slot that tries again gets its chance.
Stall StallWatch::look_at_failures(const Seen& seen) {
  if (first_look_ns_ == 0) first_look_ns_ = seen.at_ns;
  const RestartPolicy& policy = seen.service.spec().task().restart();
  if (policy.max_attempts() != 0 && policy.window_ns() == 0) return {};  // it ends by itself
  const bool by_node = service::is_global(seen.service.spec());
  const auto key_of = [&](const Task& task) {
    return std::pair{task.slot(), by_node ? task.node_id() : std::string{}};
  };
  std::map<std::pair<std::uint64_t, std::string>, const Task*> last;
  std::set<std::pair<std::uint64_t, std::string>> trying;
  for (const Task& task : seen.tasks.tasks()) {
    if (task.desired() == TASK_REMOVE || task.job_iteration() != seen.service.job_status().iteration() ||
        outdated(seen, task))
      continue;
    const bool is_done = task.status().state() == TASK_COMPLETE && service::is_job(seen.service.spec());
    if (is_done || (is_live(task) && task.desired() != TASK_READY)) trying.insert(key_of(task));
    if (!has_ended_early(seen.service.spec(), task)) continue;
    failures_[key_of(task)][task.id()] = task.status().at_ns();
    if (const Task*& newest = last[key_of(task)]; newest == nullptr || newest->created_at_ns() < task.created_at_ns())
      newest = &task;
  }
  for (const auto& [slot, task] : last) {
    const std::int64_t at_ns = task->status().at_ns();
    const auto is_recent = [&](std::int64_t one_ns) {
      return std::max(at_ns, seen.at_ns) - one_ns < kFailureCounts_ns;
    };
    const auto count = std::ranges::count_if(failures_.at(slot) | std::views::values, is_recent);
    if (!trying.contains(slot) && at_ns - first_look_ns_ >= kStallPatience_ns &&
        std::cmp_greater_equal(count, kFailuresOfStall))
      return {Stall::Kind::stalled, fmt::format("its tasks fail again and again; {}", failure_words(seen, *task)),
              at_ns};
  }
  return {};
}

Stall StallWatch::look(const Seen& seen, WallTime now) {
  if (Stall failing = look_at_failures(seen); failing.kind != Stall::Kind::none) return failing;
  const Task *unplaced = nullptr, *waiting = nullptr;
  for (const Task& task : seen.tasks.tasks()) {
    if (!is_live(task) || task.status().state() != TASK_PENDING || outdated(seen, task)) continue;
    const TaskStatus::Reason reason = reasons::of(task.status());
    if (reason == TaskStatus::DEPENDENCY_NOT_UP) waiting = &task;
    if (needs_help(reason)) unplaced = &task;
  }
  const bool has_no_node = seen.service.spec().has_global_job() && seen.counts.desired() + seen.counts.completed() == 0;
  unplaced_since_ = unplaced == nullptr && !has_no_node ? std::nullopt : std::optional{unplaced_since_.value_or(now)};
  if (unplaced_since_ && now.ns - unplaced_since_->ns >= kStallPatience_ns)
    return has_no_node ? Stall{Stall::Kind::stalled, "no available node meets its constraints"}
                       : Stall{Stall::Kind::stalled, "a task does not start; " + failure_words(seen, *unplaced)};
  return waiting == nullptr ? Stall{} : Stall{Stall::Kind::waits_for_service, failure_words(seen, *waiting)};
}

std::string early_failure_since(const Seen& seen, std::int64_t since_ns) {
  for (const Task& task : seen.tasks.tasks())
    if (task.status().at_ns() > since_ns && has_failed(task) && has_ended_early(seen.service.spec(), task) &&
        !outdated(seen, task))
      return failure_words(seen, task);
  return {};
}

std::string newest_failure(const Seen& seen, std::uint64_t spec_version) {
  const Task* newest = nullptr;
  for (const Task& task : seen.tasks.tasks())
    if (has_failed(task) && task.spec_version() >= spec_version &&
        (newest == nullptr || task.status().at_ns() > newest->status().at_ns()))
      newest = &task;
  return newest == nullptr ? "" : failure_words(seen, *newest);
}

}  // namespace skein::cli
