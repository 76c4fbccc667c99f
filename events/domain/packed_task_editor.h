// PackedTaskEditor: task::evolve for serialised tasks and TaskSteps. Its result is the serialisation of what
// task::evolve gives; tests/events/views/task_steps_test.cpp and a fuzzer compare the two. Threads: one.
#pragma once
#include <string>
#include <string_view>

#include "events/domain/task_steps.h"

namespace skein {

class PackedTaskEditor {
 public:
  // Each returns the serialised task, which is valid until the next call.
  std::string_view create(std::string_view id, const TaskStep::Created& created, const RecordHead& head);
  std::string_view evolve(std::string_view task, const TaskStep::Assigned& assigned, const RecordHead& head);
  std::string_view evolve(std::string_view task, const TaskStep::DesiredStateSet& set, const RecordHead& head);
  std::string_view evolve(std::string_view task, const TaskStep::Observed& observed, const RecordHead& head);

 private:
  std::string_view make_status(TaskState state, std::string_view message, const RecordHead& head);

  std::string task_buffer_, status_buffer_;
};

}  // namespace skein
