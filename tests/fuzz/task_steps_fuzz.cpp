// TaskStepReader and PackedTaskEditor accept only what libprotobuf accepts, and give the tasks of task::evolve.
#include <string>
#include <variant>

#include "events/base/check.h"
#include "events/base/overloaded.h"
#include "events/domain/packed_task_editor.h"
#include "events/domain/task.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

constexpr LogIndex kStepsIndex{301};

std::string steps_of_a_task() {
  Record record;
  record.set_index(kStepsIndex.value());
  record.set_term(1);
  record.set_at_ns(1'800'000'000'000'000'000);
  record.mutable_origin()->set_principal("skein");
  record.mutable_origin()->set_cause_index(300);
  record.add_events()->mutable_task_created()->set_service_id("service");
  TaskAssigned& assigned = *record.add_events()->mutable_task_assigned();
  assigned.set_node_id("node");
  assigned.add_networks()->add_addresses("10.0.1.2/24");
  TaskStatus& status = *record.add_events()->mutable_task_observed()->mutable_status();
  status.set_state(TASK_RUNNING);
  status.set_message("started");
  status.set_exit_code(-1);
  status.set_has_container(true);
  record.add_events()->mutable_task_desired_state_set()->set_desired(TASK_SHUTDOWN);
  record.add_events()->mutable_task_reaped();
  for (Event& event : *record.mutable_events()) event.set_id("task");
  return record.SerializeAsString();
}

void check_step(const TaskStep& step, const Event& event, const Record& record, Task& state) {
  const RecordHead& head = step.head;
  CHECK(head.index == record.index() && head.at_ns == record.at_ns() && step.term == record.term());
  CHECK(step.id == event.id() && std::holds_alternative<TaskStep::Reaped>(step.body) == event.has_task_reaped());
  if (event.has_task_reaped()) return;
  if (event.has_task_created()) state.Clear();
  const std::string before = state.SerializeAsString();
  task::evolve(state, event, head);
  PackedTaskEditor editor;
  const overloaded edit{[&](const TaskStep::Created& created) { return editor.create(step.id, created, head); },
                        [](const TaskStep::Reaped&) { return std::string_view{}; },
                        [&](const auto& other) { return editor.evolve(before, other, head); }};
  CHECK(std::visit(edit, step.body) == state.SerializeAsString());
}

SKEIN_FUZZ(task_steps, steps_of_a_task()) {
  TaskStepReader reader;
  const bool is_read = reader.add(kStepsIndex, {}, input);
  const TaskSteps read = reader.take();
  CHECK(is_read != read.steps.empty());
  if (!is_read) return;
  Record record;
  CHECK(record.ParseFromArray(input.data(), static_cast<int>(input.size())));
  CHECK(record.origin().command_id().empty() && !record.has_hidden());
  CHECK(read.steps.size() == static_cast<std::size_t>(record.events_size()));
  Task state;
  auto step = read.steps.begin();
  for (const Event& event : record.events()) check_step(*step++, event, record, state);
}

}  // namespace
}  // namespace skein
