// Which snapshot of a volume has the data of a past moment (docs/dev/design/revert.md). Pure.
#pragma once
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "events/domain/volume.h"
#include "events/proto/record.pb.h"
#include "events/proto/volumes.pb.h"

namespace skein::volume {

// A snapshot before a change stands for an index if that change came at most this long after the next record.
inline constexpr std::int64_t kBeforeChangeNs = 60 * kSecondNs;

struct DataMoment {
  std::uint64_t index = 0;
  std::int64_t at_ns = 0;         // the time that the user gave, else that of the record
  bool by_time = false;           // the user gave a time
  std::int64_t next_at_ns = 0;    // of the record after `index`; 0: there is none
  std::int64_t tagged_at_ns = 0;  // when the first tag of `index` was set; 0: it has none
};

std::int64_t tagged_at_ns(const Cluster& now, std::uint64_t index);

// Returns a record of the log; an empty one if it cannot be read.
using RecordByIndex = std::function<Record(std::uint64_t index)>;

// `then`: the same volume at that moment. The result points into `now`; nullptr: no snapshot fits.
//
// For an index, it is the first snapshot UPDATE or BEFORE_RESTORE from there on, if that came soon enough and not for a
// revert to this index. Otherwise, and for a time, it is the newest before the moment. For a tag just after a manual
// snapshot, it is that one. Data that a restore had begun to discard by then is never chosen: without a later snapshot,
// it is the one that was restored.
const VolumeSnapshot* snapshot_for(const ClusterVolume& now, const ClusterVolume& then, const DataMoment& moment,
                                   const RecordByIndex& record_at);

// Whether `chosen` may have what was written after a change since the moment: the snapshot for that change has failed,
// or is gone.
bool follows_lost_snapshot(const ClusterVolume& now, const ClusterVolume& then, const VolumeSnapshot& chosen,
                           const DataMoment& moment, const RecordByIndex& record_at);

// "snapshot 3 of 2026-11-20T12:10:01Z, 5m3s older than that moment"
std::string snapshot_age_text(const VolumeSnapshot& snapshot, const DataMoment& moment);

// mounted_by() for the slots from 1 to the number of replicas, and for `more_slots`.
std::vector<Mounted> mounted_by_all_slots(const ServiceSpec& spec, const std::set<std::uint64_t>& more_slots = {});

// Refused: the owner cannot read this snapshot. `owner`: nullptr if there is no such node.
Result<void> check_owner_has(const ClusterVolume& volume, const Node* owner, const VolumeStatusList& statuses,
                             std::uint64_t number);

// Refused: the node may have writes that no other node has, so that it is removed only by force.
Result<void> check_nothing_only_on(const ClusterVolume& volume, const std::string& node_id);

}  // namespace skein::volume
