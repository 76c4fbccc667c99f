// Placement of a task whose slot owns volumes: it goes to the node that has their data.
//
// If that node cannot take it, the task waits, and the reason names volume and node. With the setting volumes.wait off
// it waits only while Swarm would not have moved it either: the node has not missed its heartbeats yet, the slot's
// previous task still holds the room, or the disk is in trouble, which Swarm does not know. A task never starts beside
// one that is stopping and has the same volume.
//
// A volume without a home is used where it was created with mount options, where another service is about to use it,
// or where the previous task ran, if such a node can take the task. Pure.
#pragma once
#include "actors/plan/placement/place.h"
#include "actors/plan/placement/volume_homes.h"

namespace skein::plan {

// Adds the task to `out`, as placed or held back. False: it may go to any node, and nothing was added.
bool place_with_volumes(const WaitingTask& waiting, VolumeHomes& volumes, Placer& placer, WallTime now,
                        Placements& out);

}  // namespace skein::plan
