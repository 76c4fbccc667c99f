// A serialised task: reads some of its fields without parsing the rest.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

#include "events/proto/state.pb.h"

namespace skein {

// The fields by which a View indexes a task.
struct PackedTaskKeys {
  std::string_view id, service_id, node_id;  // point into the bytes that were read
  std::uint64_t spec_version = 0, slot = 0;
};
// nullopt: the bytes are not a serialised task.
std::optional<PackedTaskKeys> packed_task_keys(std::string_view bytes);

// The fields by which tasks are counted.
struct TaskProgress {
  TaskState desired = TaskState{}, state = TaskState{};
  std::uint64_t slot = 0, job_iteration = 0;
  std::int64_t updated_at_ns = 0;
  std::string_view node_id;  // points into the task that was read
};
TaskProgress progress_of(const Task& task);
TaskProgress progress_of(std::string_view bytes);  // REQUIRES: a serialised task

}  // namespace skein
