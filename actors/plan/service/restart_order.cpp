#include "actors/plan/service/restart_order.h"

#include <algorithm>
#include <set>
#include <vector>

#include "actors/plan/service/start_order.h"
#include "events/domain/canary.h"
#include "events/domain/service.h"
#include "events/domain/service_dirty.h"
#include "events/domain/task_state.h"

namespace skein::plan {
namespace {

constexpr int kKilledExitCode = 137;  // also of a container whose end nobody has seen

// The log has its end, from its node.
bool was_killed(const Task& task) {
  const TaskStatus& status = task.status();
  return status.state() == TASK_FAILED && ((status.exit_code() == kKilledExitCode && !status.oom_killed()) ||
                                           reasons::of(status) == TaskStatus::CONTAINER_GONE);
}

bool is_on_lost_node(const View& view, const Task& task) {
  if (task.status().state() == TASK_ORPHANED) return true;
  const NodePtr node = view.node(task.node_id());
  return may_hold_resources(task) && (!node || node->status().state() == NodeStatus::DOWN);
}

bool leads_to_service(const View& view, const ServicePtr& from, const std::string& service_id) {
  std::set<std::string> visited{from->id()};
  for (std::vector<ServicePtr> left{from}; !left.empty();) {
    const ServicePtr service = std::move(left.back());
    left.pop_back();
    for (const service::Dependency& each : service::dependencies(service->spec()))
      if (ServicePtr other = find_dependency(view, service->spec(), each.name);
          other && visited.insert(other->id()).second)
        left.push_back(std::move(other));
  }
  return visited.contains(service_id);
}

// Whether the task has another spec than `former`. If the history lacks `former`, the service's update status decides.
bool is_of_update(const View& view, const Task& task, const ServiceSpec& spec, const TaskPtr& former) {
  if (const SpecPtr before = former ? view.spec_of(*former) : nullptr)
    return before->version() != task.spec_version() && tasks_differ(before->spec(), spec);
  const ServicePtr service = view.service(task.service_id());
  if (!service) return false;
  if (service->canary().active()) return canary::has_task(*service, task);
  return service->update_status().state() == UpdateStatus::UPDATING;
}

TaskError waits_for_update(const View& view, const Task& task, const ServiceSpec& spec) {
  const ServicePtr own = view.service(task.service_id());
  const bool goes_back = own && own->update_status().state() >= UpdateStatus::ROLLBACK_STARTED;
  for (const service::Dependency& each : service::dependencies(spec)) {
    const ServicePtr other = find_dependency(view, spec, each.name);
    const bool is_step = other && !goes_back && service::is_job(other->spec()) && !service::cron_of(other->spec());
    if (!other || !(each.restart || is_step) || leads_to_service(view, other, task.service_id())) continue;
    const std::vector<TaskPtr> tasks = view.tasks_of_service(other->id());
    // An update is completed only after its time of monitoring, so the tasks decide.
    const bool is_updating =
        other->update_status().state() == UpdateStatus::UPDATING && std::ranges::any_of(tasks, [&](const TaskPtr& old) {
          return is_live(*old) && old->spec_version() != other->spec_version();
        });
    if (is_updating || !is_met(each, *other, tasks)) return waits_for_dependency(view, spec, each.name);
  }
  return {};
}

}  // namespace

std::optional<TaskError> RestartOrder::waits_for(const Task& task, const ServiceSpec& spec) {
  const TaskPtr former = view_.task(task.replaces());
  if (is_of_update(view_, task, spec, former))
    if (TaskError wait = waits_for_update(view_, task, spec); !wait.text.empty()) return wait;
  const bool is_reported = !former || was_killed(*former);
  if (!is_reported && !is_on_lost_node(view_, *former)) return TaskError{};
  if (const std::int64_t age_ns = now_ns_ - task.created_at_ns(); is_reported && age_ns >= 0 && age_ns < kReportNs)
    return std::nullopt;
  const auto [known, is_new] = known_.try_emplace({task.service_id(), task.spec_version(), is_reported});
  if (is_new) known->second = waits_after_loss(task, spec, is_reported);
  return known->second;
}

std::optional<TaskError> RestartOrder::waits_after_loss(const Task& task, const ServiceSpec& spec,
                                                        bool is_reported) const {
  std::set<std::string> jobs;
  for (std::vector<const ServiceSpec*> left{&spec}; !left.empty();) {
    const ServiceSpec& of = *left.back();  // the View holds it
    left.pop_back();
    for (const service::Dependency& each : service::dependencies(of)) {
      const ServicePtr other = each.optional ? nullptr : find_dependency(view_, of, each.name);
      if (!other || leads_to_service(view_, other, task.service_id())) continue;
      if (service::is_job(other->spec())) {
        if (jobs.insert(other->id()).second) left.push_back(&other->spec());
        continue;
      }
      const std::optional<bool> back = is_back(*other, each.started, is_reported);
      if (!back) return std::nullopt;
      if (!*back) return waits_for_service(each.name);
    }
  }
  return TaskError{};
}

std::optional<bool> RestartOrder::is_back(const Service& service, bool started, bool is_reported) const {
  bool is_wanted = false, is_open = false;
  for (const TaskPtr& task : view_.tasks_of_service(service.id())) {
    if (!is_runnable_desired(task->desired())) continue;
    is_wanted = true;
    const TaskState state = task->status().state();
    const auto session = sessions_.find(task->node_id());
    if (session == sessions_.end() || (state != TASK_RUNNING && !(started && state == TASK_STARTING))) continue;
    const std::int64_t age_ns = now_ns_ - session->second;
    if (!is_reported || age_ns < 0 || age_ns >= kReportNs) return true;
    is_open = true;
  }
  return is_open ? std::nullopt : std::optional{!is_wanted};
}

}  // namespace skein::plan
