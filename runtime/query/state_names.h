// The names of states, modes and phases, as lists and events show them. Pure; any thread.
#pragma once
#include <cstdint>
#include <string>

#include "events/proto/types.pb.h"
#include "events/proto/volumes.pb.h"

namespace skein {

std::string state_name(TaskState state);                    // "running"; "" for one of a newer version
std::string mode_name(const ServiceSpec& spec);             // "replicated job"
const char* snapshot_kind_name(VolumeSnapshot::Kind kind);  // "before-restore"
const char* move_phase_name(VolumeMove::Phase phase);
const char* volume_availability_name(VolumeSpec::Availability availability);  // Docker's
std::string whole_seconds(std::int64_t ns);                                   // "1m30s"; "0s" if negative

}  // namespace skein
