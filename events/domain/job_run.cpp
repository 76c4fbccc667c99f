#include "events/domain/job_run.h"

#include "events/domain/service.h"
#include "events/domain/task_state.h"

namespace skein {

void JobRun::add(const Task& task) {
  if (task.job_iteration() != job_.job_status().iteration() || task.desired() == TASK_REMOVE) return;
  const std::string_view node = service::is_global(job_.spec()) ? task.node_id() : std::string_view{};
  const auto age = [](const Task& each) { return std::pair{each.created_at_ns(), std::string_view{each.id()}}; };
  const Task*& newest = newest_[{task.slot(), node}];
  if (newest == nullptr || age(task) > age(*newest)) newest = &task;
}

// The planner shuts a failed task down only after its successor is in the log, or if its node cannot take one.
JobRun::Slots JobRun::count() const {
  const RestartPolicy& policy = job_.spec().task().restart();
  const bool gives_up = policy.condition() == RestartPolicy::NONE || policy.max_attempts() > 0;
  Slots slots;
  for (const auto& [slot, task] : newest_) {
    const TaskState state = task->status().state();
    if (state == TASK_COMPLETE) {
      ++slots.completed;
    } else if (is_runnable_desired(task->desired())) {
      ++slots.open;
    } else if (gives_up && (state == TASK_FAILED || state == TASK_REJECTED)) {
      ++slots.failed;
    }
  }
  return slots;
}

}  // namespace skein
