// The words that `docker service ps --no-trunc` and `docker inspect` show for states of a task that the fold sets.
// They are part of the state digest, so they cannot change.
#pragma once
#include <string_view>

#include "events/proto/state.pb.h"

namespace skein::task {

inline std::string_view created_message(TaskState state) {
  return state == TASK_NEW ? std::string_view{"created"} : "pending task scheduling";
}

inline std::string_view assigned_message(bool had_node) {
  return had_node ? std::string_view{"scheduler confirmed task can run on preassigned node"}
                  : "scheduler assigned task to node";
}

}  // namespace skein::task
