// Reads the node's kernel into a Seen: links, namespaces, rules, settings, listeners. Writes nothing.
//
// What cannot be read fails the whole reading (Errc::fault): planning on half a picture would remove what is right.
// One exception: a task's namespace gets a `read_error`, so that one container cannot block the node.
#pragma once
#include <map>
#include <set>
#include <string>

#include "actors/ports/network_plane.h"
#include "events/base/result.h"
#include "netmesh/plan/seen.h"

namespace skein::mesh {

struct KernelHandles;

// Takes the namespaces of tasks from `known`, unless one of their links has lost its other end, or what is wanted
// needs more of them than was read.
Result<Seen> read_kernel(KernelHandles& handles, const WantedNetwork& wanted, const Memory& memory,
                         std::map<std::string, SeenNetns> known = {});

// What has become of these spaces; the others are as `before`.
Result<Seen> read_again(KernelHandles& handles, const WantedNetwork& wanted, const Memory& memory, Seen before,
                        const std::set<std::string>& spaces);

}  // namespace skein::mesh
