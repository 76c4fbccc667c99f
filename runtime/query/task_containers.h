// Finds the container of a task anywhere in the cluster, by what a user types. Pure.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "events/views/view.h"

namespace skein {

// No container's name has a colon. After this prefix stands a task's id, "web.1", "web.NODE" or "web".
inline constexpr std::string_view kTaskPrefix = "task:";

struct TaskContainer {
  TaskPtr task;
  SpecPtr spec;
  std::string name;  // "web.1.<task id>"
  const std::string& id() const { return task->status().container_id(); }
};

// By its form alone: at least 12 digits of a container's id, a task's whole name, or a name with kTaskPrefix.
bool may_name_task_container(std::string_view typed);

// Of several tasks, those that run come first, then the lowest slot, then the newest.
// nullopt: nothing has that name. Refused: it is ambiguous (invalid), or no task of it has a container (not_found).
std::optional<Result<TaskContainer>> find_task_container(const View& view, std::string_view typed);

}  // namespace skein
