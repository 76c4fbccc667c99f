// What the copies of a cluster share (rehearsal.h, virtual_copy.h). Defined in rehearsal.cpp.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "actors/manager/manager_actors.h"

namespace skein {

std::shared_ptr<EventLog> copied_log(const Snapshot& state);  // in memory

// For a manager that leads a copy of `state` alone. Spawns its session, which the caller ends. The caller adds the log,
// the clock, the random numbers and give_up.
ManagerArgs copied_manager(caf::actor_system& system, const Snapshot& state, const std::string& node_id);

std::vector<NodePtr> ready_nodes(const Snapshot& state);

}  // namespace skein
