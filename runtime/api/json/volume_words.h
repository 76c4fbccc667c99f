// The events of volumes, moves and backups in words, for `skein log tail` and `skein why`. Pure; any thread.
#pragma once
#include <cstdint>
#include <string>

#include "events/proto/events.pb.h"

namespace skein {

std::string volume_event_words(const Event& event);  // empty: it is no such event, or has no details

const char* snapshot_kind_name(VolumeSnapshot::Kind kind);  // "before-restore"
const char* move_phase_name(VolumeMove::Phase phase);
const char* volume_availability_name(VolumeSpec::Availability availability);  // Docker's
std::string whole_seconds(std::int64_t ns);                                   // "1m30s"; "0s" if negative

}  // namespace skein
