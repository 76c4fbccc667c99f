// The fold of a leader's changes as events/proto/mesh.proto describes it, on plain messages. It shares no code with
// SwarmNetworks.
#pragma once
#include "events/proto/mesh.pb.h"

namespace skein::plan {

void take_changes(NetworkState& state, const NetworkChanges& changes);

}  // namespace skein::plan
