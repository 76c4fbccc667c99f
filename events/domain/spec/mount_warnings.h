// Warnings for changes of a service's mounts that do not apply to existing volumes. Pure.
#pragma once
#include <string>
#include <vector>

#include "events/proto/types.pb.h"

namespace skein::service {

// A node creates a volume with the driver and options of the first task that mounts it, and later tasks get that one.
// Returns a warning for each volume whose driver or options differ in `wanted`, except for the driver `skein`.
std::vector<std::string> warnings_of_mounts(const ServiceSpec& present, const ServiceSpec& wanted);

}  // namespace skein::service
