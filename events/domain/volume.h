// The volume aggregate: a volume of the driver `skein`, with its owner, epoch, copies and snapshots.
//
//   CreateVolume -> VolumeCreated        UpdateVolume -> VolumeUpdated
//
// All other events need facts about nodes and tasks, and are decided in actors/plan/volume. Refused, in this order: a
// bad name, label or option; the revision has moved on; the name differs; the size would shrink. Pure.
#pragma once
#include <cstdint>
#include <string>

#include "events/domain/decision.h"
#include "events/domain/spec/volume_options.h"
#include "events/proto/state.pb.h"

namespace skein::volume {

inline constexpr std::size_t kVolumesMax = 1000;  // of a cluster
inline constexpr int kSnapshotsMax = 500;         // of a volume

// `from`: the volume that the option `from` names; nullptr if there is none. The new one begins on the node that has
// that snapshot.
Result<Decision> decide(const ClusterVolume& state, const CreateVolume& command, const ClusterVolume* from);
Result<Decision> decide(const ClusterVolume& state, const UpdateVolume& command);
void evolve(ClusterVolume& state, const Event& event, const RecordHead& head);

inline Options options_of(const ClusterVolume& state) { return options_of(state.spec().options()); }
const VolumeSnapshot* find_snapshot(const ClusterVolume& state, std::uint64_t number);  // nullptr: there is none
const VolumeCopy* find_copy(const ClusterVolume& state, const std::string& node_id);    // likewise
// Its name in the pools. It has the time, because a log that was restored from a backup uses numbers and indexes again.
std::string snapshot_name(const VolumeSnapshot& snapshot);
// True if nodes keep it until the log names it as dropped. It is not enough that the log does not list it.
bool is_protected(const VolumeSnapshot& snapshot);
bool is_dropped(const ClusterVolume& state, const std::string& protected_name);
// Of the owner's data, with the next number.
Event snapshot_request(const ClusterVolume& state, VolumeSnapshot::Kind kind, std::uint64_t state_index);
// True for the kinds that are taken of the data of an epoch that has ended.
bool ends_epoch(const VolumeSnapshot& snapshot);

}  // namespace skein::volume
