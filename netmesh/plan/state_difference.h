// What differs between the network state that a plane knows and the wanted one. Pure.
#pragma once
#include <vector>

#include "actors/ports/network_plane.h"

namespace skein::mesh {

// Points into the two states.
struct ChangedTask {
  const MeshTask* before = nullptr;  // null: it is new
  const MeshTask* after = nullptr;   // null: it is gone
};
using ChangedTasks = std::vector<ChangedTask>;

// True if `wanted.step` has all that differs from `known`.
bool is_step_from(const NetworkState* known, const WantedNetwork& wanted);
// Each task once. Unless the states are the same object or is_step_from() holds, these are all tasks of both.
ChangedTasks changed_tasks(const NetworkState* known, const WantedNetwork& wanted);

}  // namespace skein::mesh
