// What a node knows of the swarm's networks: the leader's changes folded into one state. Pure.
//
// Taking the same changes twice gives the same state; lists stay sorted by id.
#pragma once
#include "events/proto/mesh.pb.h"

namespace skein::plan {

void take_changes(NetworkState& state, const NetworkChanges& changes);

}  // namespace skein::plan
