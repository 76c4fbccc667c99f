#include "actors/plan/service/start_order.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "events/domain/job_run.h"
#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/task_state.h"

namespace skein::plan {
namespace {

std::uint64_t wanted(const ServiceSpec& spec, std::uint64_t there) {
  if (spec.has_replicated()) return spec.replicated().replicas();
  if (spec.has_replicated_job()) return spec.replicated_job().total_completions();
  return std::max<std::uint64_t>(there, 1);  // one a node: what is there, and something must be
}

JobRun::Slots slots_of_run(const Service& job, const std::vector<TaskPtr>& tasks) {
  JobRun run{job};
  for (const TaskPtr& task : tasks) run.add(*task);
  return run.count();
}

bool is_run_complete(const Service& job, const std::vector<TaskPtr>& tasks) {
  const JobRun::Slots slots = slots_of_run(job, tasks);
  return slots.completed >= wanted(job.spec(), slots.open + slots.completed + slots.failed);
}

bool has_tasks_from(TaskState least, const Service& service, const std::vector<TaskPtr>& tasks) {
  const bool job = service::is_job(service.spec());
  if (service.job_status().skipped())
    return std::ranges::none_of(tasks, [](const TaskPtr& task) { return is_live(*task); });
  if (job && is_run_complete(service, tasks)) return true;
  if (least == TASK_COMPLETE) return false;
  std::uint64_t good = 0;
  std::uint64_t there = 0;
  for (const TaskPtr& task : tasks) {
    if (!is_runnable_desired(task->desired())) continue;
    if (job && task->job_iteration() != service.job_status().iteration()) continue;
    ++there;
    const TaskState state = task->status().state();
    if (state >= least && state <= (job ? TASK_COMPLETE : TASK_RUNNING)) ++good;
  }
  return good >= wanted(service.spec(), there);
}

// It has failed, or there is no node for it.
bool shows_failure(const TaskPtr& task) {
  const TaskState state = task->status().state();
  if (state == TASK_PENDING && !task->status().error().empty() && !waited_for_service(*task)) return true;
  return state == TASK_FAILED || state == TASK_REJECTED;
}

// The task waits for a dependency, or is a first task whose dependencies the scheduler has not checked yet.
bool is_held_by_order(const TaskPtr& task) {
  return is_live(*task) && task->status().state() == TASK_PENDING &&
         (waited_for_service(*task) || (task->replaces().empty() && task->status().error().empty()));
}

}  // namespace

ServicePtr find_dependency(const View& view, const ServiceSpec& of, const std::string& name) {
  ServicePtr in_its_stack = view.service_named(service::stack_prefix(of) + name);
  return in_its_stack ? in_its_stack : view.service_named(name);
}

bool is_up(const Service& service, const std::vector<TaskPtr>& tasks) {
  return has_tasks_from(service::is_job(service.spec()) ? TASK_COMPLETE : TASK_RUNNING, service, tasks);
}

bool is_met(const service::Dependency& dependency, const Service& service, const std::vector<TaskPtr>& tasks) {
  if (dependency.optional && std::ranges::any_of(tasks, shows_failure)) return true;
  return dependency.started ? has_tasks_from(TASK_STARTING, service, tasks) : is_up(service, tasks);
}

TaskError waits_for_dependency(const View& view, const ServiceSpec& spec, const std::string& name) {
  const ServicePtr first = find_dependency(view, spec, name);
  TaskError wait = waits_for_service(name);
  if (!first) return {wait.text + ", which does not exist", TaskStatus::DEPENDENCY_MISSING};
  std::set<std::string> visited{first->id()};
  for (std::vector<ServicePtr> left{first}; !left.empty();) {
    const ServicePtr other = std::move(left.back());
    left.pop_back();
    if (other->spec().name() == spec.name())
      return {wait.text + ", which cannot start before this service", TaskStatus::DEPENDENCY_CYCLE};
    const std::vector<TaskPtr> tasks = view.tasks_of_service(other->id());
    if (service::is_job(other->spec()) && slots_of_run(*other, tasks).failed > 0) {
      if (other != first) wait.text += ", and so for " + other->spec().name();
      return {wait.text + ", which has failed", TaskStatus::DEPENDENCY_FAILED};
    }
    if (std::ranges::none_of(tasks, is_held_by_order)) continue;
    for (const service::Dependency& each : service::dependencies(other->spec()))
      if (ServicePtr next = find_dependency(view, other->spec(), each.name);
          next && !visited.contains(next->id()) && !is_met(each, *next, view.tasks_of_service(next->id()))) {
        visited.insert(next->id());
        left.push_back(std::move(next));
      }
  }
  return wait;
}

TaskError waits_for(const View& view, const ServiceSpec& spec) {
  for (const service::Dependency& each : service::dependencies(spec)) {
    const ServicePtr other = find_dependency(view, spec, each.name);
    if (other ? !is_met(each, *other, view.tasks_of_service(other->id())) : !each.optional)
      return waits_for_dependency(view, spec, each.name);
  }
  return {};
}

bool waited_for_service(const Task& task) {
  const TaskStatus::Reason reason = reasons::of(task.status());
  return reason == TaskStatus::DEPENDENCY_NOT_UP || reason == TaskStatus::DEPENDENCY_MISSING ||
         reason == TaskStatus::DEPENDENCY_CYCLE || reason == TaskStatus::DEPENDENCY_FAILED;
}

DecisionCause last_to_come_up(const View& view, const ServiceSpec& spec) {
  DecisionCause last{Cause::DEPENDENCY_UP};
  for (const service::Dependency& each : service::dependencies(spec)) {
    const ServicePtr other = find_dependency(view, spec, each.name);
    if (!other) continue;
    const TaskState up = service::is_job(other->spec()) ? TASK_COMPLETE : TASK_RUNNING;
    std::uint64_t newest = 0;
    for (const TaskPtr& task : view.tasks_of_service(other->id()))
      if (is_runnable_desired(task->desired()) && task->status().state() == up)
        newest = std::max(newest, task->revision());
    // After an update it may be up because it needs fewer tasks.
    const DecisionCause cause{Cause::DEPENDENCY_UP, other->id(), newest > other->spec_version() ? newest : 0,
                              other->spec_version()};
    if (cause.latest_onset() > last.latest_onset()) last = cause;
  }
  return last;
}

}  // namespace skein::plan
