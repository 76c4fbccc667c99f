// The network sandboxes of this machine's containers, from what is kept beside them: what the network plane must leave
// standing when a swarm begins, ends or comes back: of those that run or are ready to. Threads: any.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/network_plane.h"
#include "runtime/containers/container_directory.h"

namespace skein {

// Whether a container has a sandbox of its own: not one that shares the node's network or another container's.
bool has_sandbox(const AssignedTask& task);
// Of a standalone container (runtime/containers/standalone_containers.h); it is served from the beginning.
WantedSandbox standalone_sandbox(const AssignedTask& task, const std::string& container_id);
std::vector<WantedSandbox> standing_sandboxes(const ContainerDirectory& containers);

// A standalone container with the networks of the swarm it is on, which may be none; and all that are on some.
AttachedContainer attached_container(const AssignedTask& task);
std::vector<AttachedContainer> standing_attachments(const ContainerDirectory& containers);

}  // namespace skein
