// The volumes actor: keeps this node's volumes and copies, with or without a leader in reach.
//
// stands for   the node's side of docs/dev/design/volumes.md: a VolumeReplica for each volume, a LocalMover for each
//              move of a plain volume, and the jobs of backups
// receives     VolumeSessionOpened   from the session: answered with a complete report; without a sink, it has ended
//              VolumeOrdersTold      from the session: all orders for this node
//              VolumeStep            from the store: the result of a job, or a request (VolumeAuthority); and timers
// sends        VolumeReports, into the session's sink; jobs to the store
// supervised   by the root
// restarts as  the store's notes and pools
// invariants   it never blocks; without volumes it has no timer and no open port; a backup job runs once for each key
#pragma once
#include <functional>
#include <string>

#include "actors/base/volume_messages.h"
#include "actors/base/world.h"

namespace caf {
class actor_system;
}

namespace skein {

class VolumeStore;

struct VolumesArgs {
  std::string node_id;
  VolumeStore* store = nullptr;  // outlives the actor, and is told to serve nothing when that ends
  WorldPtr world;
  std::function<void()> on_shut_down = {};  // set: the node shuts down, and this is `done` of NodeVolumes::shut_down()
};

VolumeOrderTaker spawn_volumes(caf::actor_system& system, VolumesArgs args);

}  // namespace skein
