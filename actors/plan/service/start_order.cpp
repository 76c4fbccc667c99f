#include "actors/plan/service/start_order.h"

#include <algorithm>

#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/task_state.h"

namespace skein::plan {
namespace {

constexpr const char* kWaitsForService = "waits for service ";

ServicePtr find(const View& view, const ServiceSpec& of, const std::string& name) {
  ServicePtr in_its_stack = view.service_named(service::stack_prefix(of) + name);
  return in_its_stack ? in_its_stack : view.service_named(name);
}

std::uint64_t wanted(const ServiceSpec& spec, std::uint64_t there) {
  if (spec.has_replicated()) return spec.replicated().replicas();
  if (spec.has_replicated_job()) return spec.replicated_job().total_completions();
  return std::max<std::uint64_t>(there, 1);  // one a node: what is there, and something must be
}

}  // namespace

bool is_up(const Service& service, const std::vector<TaskPtr>& tasks) {
  const bool job = service::is_job(service.spec());
  if (service.job_status().skipped())
    return std::ranges::none_of(tasks, [](const TaskPtr& task) { return is_live(*task); });
  std::uint64_t good = 0;
  std::uint64_t there = 0;
  for (const TaskPtr& task : tasks) {
    if (!is_runnable_desired(task->desired())) continue;
    if (job && task->job_iteration() != service.job_status().iteration()) continue;
    ++there;
    if (task->status().state() == (job ? TASK_COMPLETE : TASK_RUNNING)) ++good;
  }
  return good >= wanted(service.spec(), there);
}

std::string waits_for(const View& view, const ServiceSpec& spec) {
  for (const std::string& name : service::depends_on(spec)) {
    const ServicePtr other = find(view, spec, name);
    if (!other) return kWaitsForService + name + ", which does not exist";
    if (!is_up(*other, view.tasks_of_service(other->id()))) return kWaitsForService + name;
  }
  return {};
}

bool waited_for_service(const Task& task) { return task.status().error().starts_with(kWaitsForService); }

Grounds last_to_come_up(const View& view, const ServiceSpec& spec) {
  Grounds last{Cause::DEPENDENCY_UP};
  for (const std::string& name : service::depends_on(spec)) {
    const ServicePtr other = find(view, spec, name);
    const TaskState up = service::is_job(other->spec()) ? TASK_COMPLETE : TASK_RUNNING;
    std::uint64_t newest = 0;
    for (const TaskPtr& task : view.tasks_of_service(other->id()))
      if (is_runnable_desired(task->desired()) && task->status().state() == up)
        newest = std::max(newest, task->revision());
    // After an update it may be up because it needs fewer tasks.
    const Grounds grounds{Cause::DEPENDENCY_UP, other->id(), newest > other->spec_version() ? newest : 0,
                          other->spec_version()};
    if (grounds.latest_onset() > last.latest_onset()) last = grounds;
  }
  return last;
}

}  // namespace skein::plan
