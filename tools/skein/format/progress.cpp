#include "tools/skein/format/progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "events/domain/canary.h"
#include "events/domain/job_run.h"
#include "events/domain/reasons.h"
#include "events/domain/service_dirty.h"
#include "events/domain/spec/route_labels.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/task_state.h"
#include "tools/skein/format/rows.h"

namespace skein::cli {
namespace {

constexpr std::int64_t kProgressSecond = 1'000'000'000;

bool updating(const Service& service) {
  const auto state = service.update_status().state();
  return state == UpdateStatus::UPDATING || state == UpdateStatus::ROLLBACK_STARTED;
}

// A rollback that a user asks for keeps the other spec as the previous one.
bool was_rolled_back(const Service& service) {
  return service.update_status().state() == UpdateStatus::ROLLBACK_COMPLETED && !service.has_previous_spec();
}

// The leader needs a moment to create the tasks of a run.
bool finds_no_node(const Seen& seen, WallTime now) {
  return seen.service.spec().has_global_job() && seen.counts.desired() + seen.counts.completed() == 0 &&
         now.ns - seen.service.updated_at_ns() > 2 * kProgressSecond;
}

std::optional<std::string> stuck(const Service& service) {
  if (const Canary& canary = service.canary(); canary.phase() == Canary::FAILED && !canary.active())
    return "service " + service.spec().name() + " was " + canary::words(canary);
  const UpdateStatus status = canary::status_for_clients(service);
  if (status.state() == UpdateStatus::PAUSED) return "service update paused: " + status.message();
  if (status.state() == UpdateStatus::ROLLBACK_PAUSED) return "service rollback paused: " + status.message();
  if (was_rolled_back(service))
    return "service " + service.spec().name() + " was rolled back, because its update failed; see \"skein service ps " +
           service.spec().name() + "\"";
  return std::nullopt;
}

using NodeIds = std::set<std::string_view>;

template <class Test>
NodeIds nodes_with(const Seen& seen, const Test& test) {
  NodeIds ids;
  for (const Node& node : seen.tasks.nodes())
    if (test(node.spec().availability(), node.status().state())) ids.insert(node.id());
  return ids;
}

// A global service is not updated there.
NodeIds nodes_left_out(const Seen& seen) {
  const bool is_global = seen.service.spec().has_global();
  return nodes_with(seen, [&](auto availability, auto) { return is_global && availability == NodeSpec::PAUSE; });
}

// Of the slots that have tasks of the present spec. `completed`: only those that are not restarted.
JobRun::Slots present_slots(const Seen& seen) {
  const NodeIds left_out = nodes_left_out(seen);
  const NodeIds usable = nodes_with(  // a global service wants no task on other nodes
      seen,
      [](auto availability, auto state) { return availability == NodeSpec::ACTIVE && state != NodeStatus::DOWN; });
  JobRun run{seen.service};
  for (const Task& task : seen.tasks.tasks())
    if (!outdated(seen, task) && !left_out.contains(task.node_id()) &&
        (task.slot() != 0 || is_live(task) || usable.contains(task.node_id())))
      run.add(task);
  JobRun::Slots slots = run.count();
  const RestartPolicy& policy = seen.service.spec().task().restart();
  if (policy.condition() == RestartPolicy::ANY && policy.max_attempts() == 0) slots.completed = 0;
  return slots;
}

// The daemon counts tasks, as Docker does: none for a node that waits for a restart, and two during start-first.
std::uint64_t nodes_of_global_service(const Seen& seen) {
  const NodeIds left_out = nodes_left_out(seen);
  NodeIds nodes;
  for (const Task& task : seen.tasks.tasks())
    if (is_runnable_desired(task.desired()) && !left_out.contains(task.node_id())) nodes.insert(task.node_id());
  const JobRun::Slots slots = present_slots(seen);
  return std::max<std::uint64_t>(nodes.size(), slots.open + slots.failed + slots.completed);
}

std::int64_t shortest_run_ns(const Seen& seen) {
  std::int64_t newest_ns = 0;
  for (const Task& task : seen.tasks.tasks())
    if (is_live(task)) newest_ns = std::max(newest_ns, task.running_since_ns());
  return std::max<std::int64_t>(seen.at_ns - newest_ns, 0);
}

}  // namespace

bool outdated(const Seen& seen, const Task& task) {
  for (const SpecVersion& spec : seen.tasks.specs())
    if (spec.service_id() == task.service_id() && spec.version() == task.spec_version())
      return tasks_dirty(spec, seen.service) && !only_placement_differs(spec, seen.service);  // then its node decides
  return true;
}

Settled count_settled(const Seen& seen) {
  Settled out;
  std::set<std::pair<std::uint64_t, std::string>> places;  // slots, or nodes of a global service
  const NodeIds left_out = nodes_left_out(seen);
  for (const Task& task : seen.tasks.tasks()) {
    if (left_out.contains(task.node_id())) continue;
    if (task.desired() != TASK_RUNNING || task.status().state() != TASK_RUNNING || outdated(seen, task)) continue;
    places.emplace(task.slot(), task.slot() == 0 ? task.node_id() : std::string{});
  }
  out.running = places.size();
  out.wanted = seen.service.spec().has_global() ? nodes_of_global_service(seen) : seen.counts.desired();
  return out;
}

std::string newest_trouble(const Seen& seen) {
  const Task* newest = nullptr;
  for (const Task& task : seen.tasks.tasks()) {
    const TaskStatus& status = task.status();
    if (status.error().empty() || status.state() == TASK_RUNNING || outdated(seen, task)) continue;
    if (newest == nullptr || status.at_ns() > newest->status().at_ns()) newest = &task;
  }
  return newest == nullptr ? "" : task_label(seen.tasks, *newest) + ": " + newest->status().error();
}

std::string warning_of_paused_nodes(const Seen& seen) {
  const NodeIds left_out = nodes_left_out(seen);
  const auto is_left = [&](const Task& task) {
    return left_out.contains(task.node_id()) && is_live(task) && outdated(seen, task);
  };
  if (std::ranges::none_of(seen.tasks.tasks(), is_left)) return {};
  return "paused nodes run an earlier version of service " + seen.service.spec().name() + " until they are active";
}

ProgressLine Progress::look_at_job(const Seen& seen) {
  const ServiceSpec& spec = seen.service.spec();
  const JobStatus& job = seen.service.job_status();
  if (service::cron_of(spec) && (job.iteration() == 0 || job.last_execution_ns() < seen.service.updated_at_ns()))
    return {"job runs by its schedule", true, std::nullopt};
  JobRun run{seen.service};
  for (const Task& task : seen.tasks.tasks()) run.add(task);
  const JobRun::Slots slots = run.count();
  const std::uint64_t ended = slots.completed + slots.failed;
  const std::uint64_t total =
      spec.has_replicated_job() ? spec.replicated_job().total_completions() : slots.open + ended;
  if (ended < total || total == 0)
    return {fmt::format("job progress: {} out of {} complete", slots.completed, total), false, std::nullopt};
  if (slots.failed == 0) return {"job complete", true, std::nullopt};
  const std::string why = fmt::format("job {} has failed: {} of {} tasks are not tried again; {}", spec.name(),
                                      slots.failed, total, newest_trouble(seen));
  return {why, true, why};
}

// The error must persist for 2 s, because a deployment may just have started the job again.
std::optional<std::string> Progress::blocked_by_failed_job(const Seen& seen, WallTime now) {
  for (const Task& task : seen.tasks.tasks()) {
    if (!is_live(task) || reasons::of(task.status()) != TaskStatus::DEPENDENCY_FAILED || outdated(seen, task)) continue;
    if (!blocked_since_) blocked_since_ = now;
    if (now.ns - blocked_since_->ns < 2 * kProgressSecond) return std::nullopt;
    return "service " + seen.service.spec().name() + " " + task.status().error();
  }
  blocked_since_.reset();
  return std::nullopt;
}

// Over if each slot runs, or has ended and gets no other task. That must persist for 2 s, because the leader may not
// have planned yet.
std::optional<ProgressLine> Progress::look_at_ended_slots(const Seen& seen, WallTime now) {
  const JobRun::Slots slots = present_slots(seen);
  const Settled settled = count_settled(seen);
  if (updating(seen.service) || settled.running >= settled.wanted || slots.open != settled.running ||
      settled.running + slots.failed + slots.completed < settled.wanted) {
    ended_since_.reset();
    return std::nullopt;
  }
  if (!ended_since_) ended_since_ = now;
  if (now.ns - ended_since_->ns < 2 * kProgressSecond) return std::nullopt;
  const ServiceSpec& spec = seen.service.spec();
  const bool may_end = spec.task().restart().condition() != RestartPolicy::ANY;
  const std::string text = fmt::format("service {}: {} of {} tasks have ended and are not restarted; {}", spec.name(),
                                       settled.wanted - settled.running, settled.wanted,
                                       slots.failed > 0 ? newest_trouble(seen) : "they exited with 0");
  const bool is_meant = slots.failed == 0 && may_end && !route::is_meant_to_serve(spec);
  return ProgressLine{text, true, is_meant ? std::nullopt : std::optional{text}};
}

// The first look of a waiting rollback has its result already.
bool Progress::was_rolled_back_by_user(const Service& service) {
  if (!first_spec_) first_spec_ = service.spec();
  const auto state = service.update_status().state();
  if (state != UpdateStatus::ROLLBACK_STARTED && state != UpdateStatus::ROLLBACK_COMPLETED) return false;
  return saw_canary_ || (service.has_previous_spec() && tasks_differ(*first_spec_, service.spec()));
}

ProgressLine Progress::look(const Seen& seen, WallTime now) {
  const ServiceSpec& spec = seen.service.spec();
  if (auto why = blocked_by_failed_job(seen, now)) return {*why, true, why};
  if (spec.has_replicated_job() || spec.has_global_job()) {
    ProgressLine line = look_at_job(seen);
    if (!line.over && finds_no_node(seen, now)) line.text += "; no available node meets its constraints";
    return line;
  }
  if (auto why = stuck(seen.service)) return {*why, true, why};
  const Canary& canary = seen.service.canary();
  if (was_rolled_back_by_user(seen.service)) {
    const std::string why = "service " + spec.name() + " was rolled back by a user";
    return {why, true, why};
  }
  const std::int64_t started_ns = seen.service.update_status().started_at_ns();
  if (std::exchange(canary_started_ns_, started_ns) != started_ns && saw_canary_) {
    const std::string why = "a newer update of service " + spec.name() + " has replaced this one during its canary";
    return {why, true, why};
  }
  if (canary.active() && !saw_canary_ && spec.has_replicated() && spec.replicated().replicas() == 0)
    return {"service " + spec.name() + " has no replicas for its canary", true, std::nullopt};
  saw_canary_ = canary.active();
  if (canary.active() || (seen.service.has_canary() && canary.index() != told_canary_)) {
    told_canary_ = canary.index();
    since_.reset();
    return {canary::words(canary), false, std::nullopt};
  }
  if (auto line = look_at_ended_slots(seen, now)) return *std::move(line);
  const Settled settled = count_settled(seen);
  const bool well = settled.running == settled.wanted && !updating(seen.service);
  if (!well) {
    since_.reset();
    return {fmt::format("overall progress: {} out of {} tasks", settled.running, settled.wanted), false, std::nullopt};
  }
  if (!since_) {
    since_ = WallTime{now.ns - shortest_run_ns(seen)};
    return {fmt::format("overall progress: {} out of {} tasks", settled.running, settled.wanted), false, std::nullopt};
  }
  const std::int64_t left = monitor_ns_ - (now.ns - since_->ns);
  if (left <= 0) return {"verify: Service " + service_ + " converged", true, std::nullopt};
  return {fmt::format("verify: Waiting {} seconds to verify that tasks are stable...",
                      (left + kProgressSecond - 1) / kProgressSecond),
          false, std::nullopt};
}

}  // namespace skein::cli
