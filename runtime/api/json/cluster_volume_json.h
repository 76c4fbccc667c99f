// Volumes of the driver `skein` as Docker's cluster volumes, and their health. Pure; any thread.
#pragma once
#include <cstdint>
#include <string>

#include "events/base/clock.h"
#include "events/proto/state.pb.h"
#include "runtime/api/json/json_out.h"
#include "runtime/api/json/json_reader.h"
#include "runtime/query/filters.h"

namespace skein {

// Owns nothing.
struct ShownVolume {
  const ClusterVolume* state = nullptr;
  const VolumeStatus* status = nullptr;  // nullptr: the leader has not answered, or the past is shown
  const Cluster* cluster = nullptr;      // nullptr: problems of the backup are left out
  WallTime now{};
  const BackupState* backup = &BackupState::default_instance();
};

const VolumeStatus* find_volume_status(const VolumeStatusList& list, const std::string& volume_id);  // or nullptr

std::int64_t copy_age_ns(const VolumeCopyStatus& copy, WallTime now);  // REQUIRES that the copy has data
// How many of the wanted copies are not assigned, have no data or cannot be reached. 0 before the first use.
std::uint64_t missing_copies(const ShownVolume& shown);
std::string volume_problem(const ShownVolume& shown);  // with that of its backup; empty: none

// Besides Docker's fields it has the labels skein.owner, skein.copies, skein.backup and skein.problem, each unless it
// is empty, because Docker's client has no other way to show them in a list.
Json cluster_volume_to_json(const ShownVolume& shown);

Result<Filters> parse_volume_filters(const std::string& json);
// `shown`: a result of cluster_volume_to_json(). None counts as dangling, because no prune removes them.
bool cluster_volume_matches(const Filters& filters, const Json& shown);

// These complain to the reader.
VolumeSpec volume_spec_from_json(const JsonReader& create_options);
VolumeSpec::Availability read_volume_availability(const JsonReader& cluster_volume_spec);
void refuse_volume_changes(const JsonReader& given, const ClusterVolume& state);  // of all but the availability

}  // namespace skein
