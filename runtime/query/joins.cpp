#include "runtime/query/joins.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "events/domain/job_run.h"
#include "events/domain/service.h"
#include "events/domain/task_state.h"

namespace skein {
namespace {

// Global jobs count the tasks that are to run, or to complete and have not yet.
bool is_desired(const TaskProgress& task) {
  return task.desired == TASK_RUNNING || (task.desired == TASK_COMPLETE && task.state != TASK_COMPLETE);
}

// For the last task of a node that has no wanted one.
bool leaves_a_gap(const View& view, const TaskProgress& task) {
  if (task.desired == TASK_REMOVE || task.state == TASK_COMPLETE) return false;
  const NodePtr node = view.node(task.node_id);
  return node && node->status().state() != NodeStatus::DOWN && node->spec().availability() == NodeSpec::ACTIVE;
}

// The nodes on which a global service should run a task.
std::uint64_t count_expected_nodes(const View& view, std::vector<TaskProgress> tasks) {
  std::ranges::sort(tasks, {}, [](const TaskProgress& task) {
    return std::tuple{task.node_id, !is_runnable_desired(task.desired), -task.updated_at_ns};
  });
  std::uint64_t nodes = 0;
  for (std::size_t at = 0; at < tasks.size(); ++at) {
    const bool is_first_of_node = at == 0 || tasks[at].node_id != tasks[at - 1].node_id;
    if (is_first_of_node && (is_runnable_desired(tasks[at].desired) || leaves_a_gap(view, tasks[at]))) ++nodes;
  }
  return nodes;
}

std::uint64_t desired_of(const ServiceSpec& spec, std::uint64_t desired_tasks) {
  if (spec.has_replicated()) return spec.replicated().replicas();
  if (spec.has_replicated_job()) return spec.replicated_job().max_concurrent();
  return desired_tasks;
}

JobRun::Slots count_slots(const View& view, const Service& job) {
  const std::vector<TaskPtr> tasks = view.tasks_of_service(job.id());
  JobRun run{job};
  for (const TaskPtr& task : tasks) run.add(*task);
  return run.count();
}

std::string task_name_for_people(const View& view, const std::string& id) {
  const TaskPtr task = view.task(id);
  const ServicePtr service = task ? view.service(task->service_id()) : nullptr;
  if (!service) return {};
  const NodePtr node = view.node(task->node_id());
  const std::string place =
      !service::is_global(service->spec()) ? std::to_string(task->slot()) : (node ? object_name(*node) : std::string{});
  return service->spec().name() + "." + place;
}

}  // namespace

TaskCounter::TaskCounter(const View& view) : view_{view} {
  for (const NodePtr& node : view.nodes())
    if (node->status().state() == NodeStatus::DOWN) down_nodes_.insert(node->id());
}

ServiceCounts TaskCounter::count(const Service& service) const {
  const bool job = service::is_job(service.spec());
  ServiceCounts counts;
  std::uint64_t desired_tasks = 0;
  bool needs_slots = false;  // a task was given up: it may have completed beside its replacement, or have none
  std::vector<TaskProgress> tasks = view_.progress_in_service(service.id());
  for (const TaskProgress& task : tasks) {
    if (job && task.job_iteration != service.job_status().iteration()) continue;
    if (task.state == TASK_RUNNING && !down_nodes_.contains(task.node_id)) ++counts.running;
    if (job && task.state == TASK_COMPLETE) ++counts.completed;
    needs_slots |=
        job && task.desired != TASK_COMPLETE && (task.state == TASK_COMPLETE || service.spec().has_global_job());
    if (is_desired(task)) ++desired_tasks;
  }
  if (needs_slots) {
    const JobRun::Slots slots = count_slots(view_, service);
    counts.completed = slots.completed;
    desired_tasks += slots.failed;  // clients take desired plus completed for the size of a global job
  }
  counts.desired = service.spec().has_global() ? count_expected_nodes(view_, std::move(tasks))
                                               : desired_of(service.spec(), desired_tasks);
  return counts;
}

JoinedTask join_task(const View& view, TaskPtr task) {
  JoinedTask joined{nullptr, view.spec_of(*task), {}, view.service(task->service_id()), view.node(task->node_id())};
  for (const TaskNetwork& attached : task->networks())
    if (auto network = view.network(attached.network_id())) joined.networks.push_back(std::move(network));
  joined.task = std::move(task);
  return joined;
}

std::string task_name(const Task& task, const std::string& service_name) {
  const std::string place = task.slot() != 0 ? std::to_string(task.slot()) : task.node_id();
  return service_name + "." + place + "." + task.id();
}

std::string name_for_people(const View& view, Aggregate kind, const std::string& id) {
  if (kind == Aggregate::task) return task_name_for_people(view, id);
  const Object found = view.object(kind, id);
  return found ? found.name() : std::string{};
}

}  // namespace skein
