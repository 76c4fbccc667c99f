// Keeps a task from starting while its interfaces, or the links that they lead to, are not as they are wanted. Pure.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/network_plane.h"
#include "netmesh/plan/plan.h"

namespace skein::mesh {

// `plan`: what is left after steps have failed with these `problems`. Adds to its `missing` and `refused`.
void hold_back_unconnected(const WantedNetwork& wanted, const std::vector<std::string>& problems, Plan& plan);

}  // namespace skein::mesh
