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
#include "netmesh/plan/plan.h"
#include "netmesh/plan/seen.h"

namespace skein::mesh {

struct KernelHandles;

// Takes the namespaces of tasks and overlays from `known`, unless they have expired, one of their links has lost its
// other end, or what is wanted needs more of them than was read. Reads the overlays of new and changed tasks.
// Takes tables from there if their generation is current, and an overlay's `peers` and IPVS services unless it has
// expired, its links have changed, or it is small and read for a task.
Result<Seen> read_kernel(KernelHandles& handles, const WantedNetwork& wanted, const Memory& memory,
                         std::map<std::string, SeenNetns> known = {});

// Call it after the steps of `plan`. If they have certainly succeeded, it edits the tables in `seen` likewise, so
// that these are listed again only if the kernel has counted other transactions, too.
void expect_rule_edits(const Plan& plan, bool is_certain, Seen& seen);

// What has become of these spaces; the others are taken from `before`, as above.
Result<Seen> read_again(KernelHandles& handles, const WantedNetwork& wanted, const Memory& memory, Seen before,
                        const std::set<std::string>& spaces);

}  // namespace skein::mesh
