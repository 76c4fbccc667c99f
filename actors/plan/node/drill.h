// What keeps the drill of a backup from acting on the real cluster and its surroundings
// (docs/dev/design/managers.md, "A drill"). Pure.
#pragma once
#include <cstdint>
#include <string>

#include "events/proto/session.pb.h"
#include "events/proto/state.pb.h"

namespace skein::plan {

// Takes away the task's ways out: the networks of its machine, DNS servers, mounts of other storage and of sockets,
// writes to the machine's folders, and log drivers. Its node leaves out the way to the outside.
void isolate(AssignedTask& task);

// Whether the node belongs to the real cluster, so that nothing may be sent to it. `drill_since` is as in World.
bool is_outside_drill(const Node& node, const std::string& leader_id, std::uint64_t drill_since);

}  // namespace skein::plan
