// Reads the volumes of the driver `skein` on a manager.
//
// Nothing here waits for a majority, so a node's plain volumes can be used without one. The state is therefore this
// manager's, and may be a moment behind the leader's. Threads: any but an actor's.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "runtime/api/json/cluster_volume_json.h"

namespace skein {

using ClusterVolumePtr = StatePtr<ClusterVolume>;

// By name or whole id; nullptr: none. A prefix of an id is not enough, because it may be the name of a plain volume.
ClusterVolumePtr find_cluster_volume(const View& view, const std::string& typed);

struct VolumeSurvey {
  ClusterPtr cluster;
  BackupState backup;
  std::vector<ClusterVolumePtr> volumes;  // by name
  VolumeStatusList status;
  bool has_status = false;  // the leader has answered
  WallTime now{};           // the leader's time, if it has answered

  ShownVolume shown(const ClusterVolume& state) const {
    return {&state, find_volume_status(status, state.id()), cluster.get(), now, &backup};
  }
};

// Waits a second at most for the leader, and does not ask it if there are no volumes.
VolumeSurvey survey_volumes(Gateway& gateway, WallTime now);

}  // namespace skein
