#include "events/domain/packed_task_editor.h"

#include "events/base/field_editor.h"
#include "events/base/packed_fields.h"
#include "events/domain/task_messages.h"

namespace skein {
namespace {

void stamp_packed_task(FieldEditor& task, const RecordHead& head) {
  task.set_number(Task::kRevisionFieldNumber, head.index);
  task.set_number(Task::kUpdatedAtNsFieldNumber, head.at_ns);
}

}  // namespace

std::string_view PackedTaskEditor::make_status(TaskState state, std::string_view message, const RecordHead& head) {
  FieldEditor status{status_buffer_};
  status.set_number(TaskStatus::kStateFieldNumber, state);
  status.set_number(TaskStatus::kAtNsFieldNumber, head.at_ns);
  status.set_text(TaskStatus::kMessageFieldNumber, message);
  return status.finish();
}

[[gnu::flatten]] std::string_view PackedTaskEditor::create(std::string_view id, const TaskStep::Created& created,
                                                           const RecordHead& head) {
  FieldEditor task{task_buffer_};
  task.set_text(Task::kIdFieldNumber, id);
  task.set_number(Task::kRevisionFieldNumber, head.index);
  task.set_number(Task::kCreatedAtNsFieldNumber, head.at_ns);
  task.set_number(Task::kUpdatedAtNsFieldNumber, head.at_ns);
  task.set_text(Task::kServiceIdFieldNumber, created.service_id);
  task.set_number(Task::kSpecVersionFieldNumber, created.spec_version == 0 ? head.index : created.spec_version);
  task.set_number(Task::kSlotFieldNumber, created.slot);
  task.set_text(Task::kNodeIdFieldNumber, created.node_id);
  task.set_number(Task::kDesiredFieldNumber, created.desired);
  task.set_message(Task::kStatusFieldNumber, make_status(created.state, task::created_message(created.state), head));
  task.set_number(Task::kJobIterationFieldNumber, created.job_iteration);
  task.set_number(Task::kStartNotBeforeNsFieldNumber, created.start_not_before_ns);
  task.set_text(Task::kReplacesFieldNumber, created.replaces);
  return task.finish();
}

[[gnu::flatten]] std::string_view PackedTaskEditor::evolve(std::string_view bytes, const TaskStep::Assigned& assigned,
                                                           const RecordHead& head) {
  FieldEditor task{bytes, task_buffer_};
  stamp_packed_task(task, head);
  const bool had_node = task.has(Task::kNodeIdFieldNumber);
  task.set_text(Task::kNodeIdFieldNumber, assigned.node_id);
  task.set_message(Task::kStatusFieldNumber, make_status(TASK_ASSIGNED, task::assigned_message(had_node), head));
  task.clear(Task::kNetworksFieldNumber);
  PackedFields networks{assigned.networks};
  for (PackedField network; networks.next(network);) task.add_message(Task::kNetworksFieldNumber, network.text);
  task.clear(Task::kGenericFieldNumber);
  return task.finish();
}

[[gnu::flatten]] std::string_view PackedTaskEditor::evolve(std::string_view bytes, const TaskStep::DesiredStateSet& set,
                                                           const RecordHead& head) {
  FieldEditor task{bytes, task_buffer_};
  stamp_packed_task(task, head);
  task.set_number(Task::kDesiredFieldNumber, set.desired);
  return task.finish();
}

[[gnu::flatten]] std::string_view PackedTaskEditor::evolve(std::string_view bytes, const TaskStep::Observed& observed,
                                                           const RecordHead& head) {
  const std::int64_t at_ns = observed.at_ns == 0 ? head.at_ns : observed.at_ns;
  FieldEditor status{observed.status, status_buffer_};
  status.set_number(TaskStatus::kAtNsFieldNumber, at_ns);
  FieldEditor task{bytes, task_buffer_};
  stamp_packed_task(task, head);
  task.set_message(Task::kStatusFieldNumber, status.finish());
  if (observed.state == TASK_RUNNING && !task.has(Task::kRunningSinceNsFieldNumber))
    task.set_number(Task::kRunningSinceNsFieldNumber, at_ns);
  return task.finish();
}

}  // namespace skein
