#include "events/domain/task.h"

#include <utility>

#include "events/domain/erased_values.h"
#include "events/domain/logged_text.h"
#include "events/domain/stamp.h"
#include "events/domain/task_messages.h"
#include "events/domain/task_state.h"

namespace skein::task {
namespace {

constexpr const char* kNeverAssigned = "shut down before it was assigned to a node";

Decision one(Event event) {
  Decision decision;
  decision.events.push_back(std::move(event));
  return decision;
}

Refusal not_found(const Task& state) { return {Errc::not_found, "task " + state.id() + " not found"}; }

Refusal wrong_state(const Task& state, const std::string& why) {
  return {Errc::failed_precondition,
          "task " + state.id() + " is " + std::string{task_state_name(state.status().state())} + ": " + why};
}

Event observed(const Task& state, TaskStatus status) {
  Event event = event_for(state.id());
  if (!status.error().empty()) status.set_error(without_passwords(status.error()));
  status.clear_error_is_erasable();
  if (!TaskStatus::Reason_IsValid(status.reason())) status.clear_reason();
  // A node that does not know the reason of an eviction repeats only its text.
  if (status.reason() == TaskStatus::NO_REASON && status.error() == state.status().error())
    status.set_reason(state.status().reason());
  *event.mutable_task_observed()->mutable_status() = std::move(status);
  return event;
}

// at_ns stays 0: evolve takes the record's time, because no node observed this.
TaskStatus written_by_manager(TaskState state, const char* message) {
  TaskStatus status;
  status.set_state(state);
  status.set_message(message);
  return status;
}

bool reportable(TaskState state) {
  return is_known_state(state) && state > TASK_ASSIGNED && state != TASK_REMOVE && state != TASK_ORPHANED;
}

// Reports repeat themselves with a new time; only what else they say counts.
bool says_the_same(const TaskStatus& a, TaskStatus b) {
  b.set_at_ns(a.at_ns());
  b.set_error_is_erasable(a.error_is_erasable());
  b.set_reason(a.reason());  // the log may have dropped it
  if (has_erased_error(a)) b.set_error(a.error());
  return same(a, b);
}

void replace_status(Task& task, TaskState state, std::string_view message, const RecordHead& head) {
  TaskStatus& status = *task.mutable_status();
  status.Clear();
  status.set_state(state);
  status.mutable_message()->assign(message);
  status.set_at_ns(head.at_ns);
}

void fold(Task& state, const TaskCreated& created, const RecordHead& head) {
  state.set_service_id(created.service_id());
  state.set_spec_version(created.spec_version() == 0 ? head.index : created.spec_version());
  state.set_slot(created.slot());
  state.set_node_id(created.node_id());
  state.set_desired(created.desired());
  state.set_job_iteration(created.job_iteration());
  state.set_start_not_before_ns(created.start_not_before_ns());
  state.set_replaces(created.replaces());
  replace_status(state, created.state(), created_message(created.state()), head);
}

void fold(Task& state, const TaskAssigned& assigned, const RecordHead& head) {
  const bool preset = !state.node_id().empty();
  state.set_node_id(assigned.node_id());
  *state.mutable_networks() = assigned.networks();
  *state.mutable_generic() = assigned.generic();
  replace_status(state, TASK_ASSIGNED, assigned_message(preset), head);
}

void fold(Task& state, const TaskObserved& seen, const RecordHead& head) {
  *state.mutable_status() = seen.status();
  if (seen.status().at_ns() == 0) state.mutable_status()->set_at_ns(head.at_ns);
}

}  // namespace

Event created(const TaskId& id, TaskCreated task) {
  CHECK(task.state() == TASK_NEW || task.state() == TASK_PENDING, "a task must be created as new or pending");
  CHECK(task.desired() == TASK_READY || task.desired() == TASK_RUNNING || task.desired() == TASK_COMPLETE,
        "a task must be created with a desired state that runs it");
  Event event = event_for(id.str());
  *event.mutable_task_created() = std::move(task);
  return event;
}

Result<Decision> assign(const Task& state, const NodeId& node, std::vector<TaskNetwork> networks,
                        std::vector<GenericResource> generic) {
  if (state.revision() == 0) return not_found(state);
  if (state.status().state() != TASK_PENDING) return wrong_state(state, "only a pending task can be assigned");
  if (!is_runnable_desired(state.desired())) return wrong_state(state, "it is being stopped");
  if (!state.node_id().empty() && state.node_id() != node.str())
    return wrong_state(state, "it is bound to node " + state.node_id());
  Event event = event_for(state.id());
  TaskAssigned& assigned = *event.mutable_task_assigned();
  assigned.set_node_id(node.str());
  for (TaskNetwork& network : networks) *assigned.add_networks() = std::move(network);
  for (GenericResource& resource : generic) *assigned.add_generic() = std::move(resource);
  return one(std::move(event));
}

Result<Decision> hold_back(const Task& state, const TaskError& why) {
  if (state.revision() == 0) return not_found(state);
  if (state.status().state() != TASK_PENDING) return wrong_state(state, "it is not waiting for a node");
  if (state.status().error() == why.text) return Decision{};
  Event event = event_for(state.id());
  event.mutable_task_held_back()->set_reason(why.text);
  event.mutable_task_held_back()->set_code(why.reason);
  return one(std::move(event));
}

Result<Decision> desire(const Task& state, TaskState desired) {
  CHECK(desired == TASK_READY || desired == TASK_RUNNING || desired == TASK_COMPLETE || desired == TASK_SHUTDOWN ||
            desired == TASK_REMOVE,
        "invalid desired state");
  if (state.revision() == 0) return not_found(state);
  if (desired <= state.desired()) return Decision{};
  Event event = event_for(state.id());
  event.mutable_task_desired_state_set()->set_desired(desired);
  Decision decision = one(std::move(event));
  if (!is_runnable_desired(desired) && state.status().state() < TASK_ASSIGNED)
    decision.events.push_back(observed(state, written_by_manager(TASK_SHUTDOWN, kNeverAssigned)));
  return decision;
}

Result<Decision> evict(const Task& state, const TaskError& why) {
  Result<Decision> decision = desire(state, TASK_SHUTDOWN);
  if (!decision || decision->empty() || !may_hold_resources(state)) return decision;
  TaskStatus status = state.status();
  status.set_error(why.text);
  status.set_reason(why.reason);
  decision->events.insert(decision->events.begin(), observed(state, std::move(status)));
  return decision;
}

Result<Decision> observe(const Task& state, const TaskStatus& report) {
  if (state.revision() == 0) return not_found(state);
  if (state.status().state() < TASK_ASSIGNED) return wrong_state(state, "it is not assigned to a node");
  if (!reportable(report.state())) {
    return Refusal{Errc::invalid, "task " + state.id() + ": a node cannot report state " +
                                      std::to_string(static_cast<int>(report.state()))};
  }
  const TaskState known = state.status().state();
  if (report.state() < known) return Decision{};
  if (report.state() > known && is_terminal(known)) return Decision{};
  if (says_the_same(state.status(), report)) return Decision{};
  return one(observed(state, report));
}

Result<Decision> orphan(const Task& state, const std::string& message, const DecideContext& context) {
  if (state.revision() == 0) return not_found(state);
  if (is_terminal(state.status().state())) return Decision{};
  TaskStatus status = state.status();  // the container it had stays on show
  status.set_state(TASK_ORPHANED);
  status.set_message(message);
  status.set_at_ns(context.now.ns);
  return one(observed(state, std::move(status)));
}

Result<Decision> reap(const Task& state) {
  if (state.revision() == 0) return not_found(state);
  if (may_hold_resources(state)) return wrong_state(state, "node " + state.node_id() + " may still run it");
  Event event = event_for(state.id());
  event.mutable_task_reaped();
  return one(std::move(event));
}

void evolve(Task& state, const Event& event, const RecordHead& head) {
  switch (event.body_case()) {
    case Event::kTaskCreated:
      stamp_created(state, event.id(), head);
      return fold(state, event.task_created(), head);
    case Event::kTaskAssigned:
      fold(state, event.task_assigned(), head);
      break;
    case Event::kTaskHeldBack:
      state.mutable_status()->set_error(event.task_held_back().reason());
      state.mutable_status()->set_reason(event.task_held_back().code());
      break;
    case Event::kTaskDesiredStateSet:
      state.set_desired(event.task_desired_state_set().desired());
      break;
    case Event::kTaskObserved:
      fold(state, event.task_observed(), head);
      if (state.status().state() == TASK_RUNNING && state.running_since_ns() == 0)
        state.set_running_since_ns(state.status().at_ns());
      break;
    case Event::kTaskReaped:
      break;
    default:
      CHECK(false, "not an event of a task");
  }
  stamp_changed(state, head);
}

}  // namespace skein::task
