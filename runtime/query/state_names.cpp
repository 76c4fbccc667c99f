#include "runtime/query/state_names.h"

#include <algorithm>

#include "events/base/ascii.h"
#include "events/base/clock.h"
#include "events/base/duration.h"

namespace skein {

std::string state_name(TaskState state) {
  const std::string name = TaskState_Name(state);  // "TASK_RUNNING"
  return lower_case(std::string_view{name}.substr(std::min<std::size_t>(5, name.size())));
}

std::string mode_name(const ServiceSpec& spec) {
  switch (spec.mode_case()) {
    case ServiceSpec::kGlobal:
      return "global";
    case ServiceSpec::kGlobalJob:
      return "global job";
    case ServiceSpec::kReplicatedJob:
      return "replicated job";
    default:
      return "replicated";
  }
}

const char* snapshot_kind_name(VolumeSnapshot::Kind kind) {
  switch (kind) {
    case VolumeSnapshot::MANUAL:
      return "manual";
    case VolumeSnapshot::PERIODIC:
      return "periodic";
    case VolumeSnapshot::UPDATE:
      return "before-update";
    case VolumeSnapshot::BACKUP:
      return "backup";
    case VolumeSnapshot::BEFORE_RESTORE:
      return "before-restore";
    case VolumeSnapshot::LEFT_BEHIND:
      return "left-behind";
    default:
      return "unknown";
  }
}

const char* move_phase_name(VolumeMove::Phase phase) {
  switch (phase) {
    case VolumeMove::COPYING:
      return "copying";
    case VolumeMove::STOPPING:
      return "stopping its tasks";
    case VolumeMove::INSTALLING:
      return "installing the copy";
    case VolumeMove::CLEANING:
      return "renaming the old folder";
    default:
      return "unknown";
  }
}

const char* volume_availability_name(VolumeSpec::Availability availability) {
  return availability == VolumeSpec::DRAIN ? "drain" : availability == VolumeSpec::PAUSE ? "pause" : "active";
}

std::string whole_seconds(std::int64_t ns) {
  return go_duration(std::max<std::int64_t>(ns, 0) / kSecondNs * kSecondNs);
}

}  // namespace skein
