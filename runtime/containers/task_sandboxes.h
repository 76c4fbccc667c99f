// The network sandboxes of this node's tasks, which the mesh must keep when the node's agent starts. Threads: any.
#pragma once
#include <vector>

#include "actors/ports/network_plane.h"
#include "runtime/containers/container_directory.h"

namespace skein {

// Of the tasks that have processes and a network of their own.
std::vector<WantedSandbox> task_sandboxes(const ContainerDirectory& containers);

}  // namespace skein
