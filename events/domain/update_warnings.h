// Warnings for a creation or update of a service that has another effect than its author may expect. Pure.
#pragma once
#include <string>
#include <vector>

#include "events/proto/state.pb.h"

namespace skein::service {

// For labels and networks without an effect.
std::vector<std::string> warnings_of_creation(const ServiceSpec& wanted);

// For new labels and networks without an effect, for new options of a volume that exists, for a paused update or a
// rollback that continues as a new update, and for a change that the rollback of a canary would undo.
std::vector<std::string> warnings_of_update(const Service& present, const ServiceSpec& wanted);

}  // namespace skein::service
