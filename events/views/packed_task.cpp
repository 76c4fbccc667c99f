#include "events/views/packed_task.h"

#include "events/base/check.h"
#include "events/base/packed_fields.h"

namespace skein {
namespace {

TaskState state_in(std::string_view status) {
  PackedFields fields{status};
  TaskState state{};
  for (PackedField field; fields.next(field) && field.number() <= TaskStatus::kStateFieldNumber;)
    if (field.number() == TaskStatus::kStateFieldNumber) state = static_cast<TaskState>(field.value);
  CHECK(!fields.damaged(), "a stored task is damaged");
  return state;
}

}  // namespace

std::optional<PackedTaskKeys> packed_task_keys(std::string_view bytes) {
  PackedFields fields{bytes};
  PackedTaskKeys keys;
  for (PackedField field; fields.next(field) && field.number() <= Task::kNodeIdFieldNumber;) {
    if (field.number() == Task::kIdFieldNumber) keys.id = field.text;
    if (field.number() == Task::kServiceIdFieldNumber) keys.service_id = field.text;
    if (field.number() == Task::kSpecVersionFieldNumber) keys.spec_version = field.value;
    if (field.number() == Task::kSlotFieldNumber) keys.slot = field.value;
    if (field.number() == Task::kNodeIdFieldNumber) keys.node_id = field.text;
  }
  if (fields.damaged() || keys.id.empty() || keys.id.size() >= 128) return std::nullopt;
  return keys;
}

TaskProgress progress_of(const Task& task) {
  return {task.desired(),       task.status().state(), task.slot(),
          task.job_iteration(), task.updated_at_ns(),  task.node_id()};
}

TaskProgress progress_of(std::string_view bytes) {
  PackedFields fields{bytes};
  TaskProgress progress;
  for (PackedField field; fields.next(field) && field.number() <= Task::kJobIterationFieldNumber;) {
    if (field.number() == Task::kUpdatedAtNsFieldNumber)
      progress.updated_at_ns = static_cast<std::int64_t>(field.value);
    if (field.number() == Task::kSlotFieldNumber) progress.slot = field.value;
    if (field.number() == Task::kNodeIdFieldNumber) progress.node_id = field.text;
    if (field.number() == Task::kDesiredFieldNumber) progress.desired = static_cast<TaskState>(field.value);
    if (field.number() == Task::kStatusFieldNumber) progress.state = state_in(field.text);
    if (field.number() == Task::kJobIterationFieldNumber) progress.job_iteration = field.value;
  }
  CHECK(!fields.damaged(), "a stored task is damaged");
  return progress;
}

}  // namespace skein
