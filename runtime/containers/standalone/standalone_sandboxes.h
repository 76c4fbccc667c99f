// What the mesh and the leader are told of standalone containers, derived from their specs. Threads: any.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/claim_registry.h"
#include "actors/ports/network_plane.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {

// False for a container that shares the node's network or another container's.
bool has_sandbox(const StandaloneSpec& spec);
WantedSandbox standalone_sandbox(const StandaloneSpec& spec, const std::string& container_id);
// For a change of its networks to those of `spec`: the interfaces that stay keep their names, and so their routes.
// Refused: the new network asks for one of those names.
Result<void> keep_interface_names(const ContainerRecord& container, StandaloneSpec& spec);
// Of the containers that have processes.
std::vector<WantedSandbox> standalone_sandboxes(const ContainerDirectory& containers);

// A container with its networks of the swarm, which may be none; and all containers that have some.
AttachedContainer attached_container(const StandaloneSpec& spec);
// As it is reported while it has a sandbox: its short id and its host name are aliases, too.
AttachedContainer with_own_names(const StandaloneSpec& spec, const std::string& container_id);
// As it is reported while it has no sandbox: running containers may have the same aliases.
AttachedContainer without_aliases(AttachedContainer container);
std::vector<AttachedContainer> attached_containers(const ContainerDirectory& containers);

// Its addresses on the networks of this node.
std::vector<NetworkAddress> node_addresses(const StandaloneSpec& spec);

}  // namespace skein
