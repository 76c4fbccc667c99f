// What a service's update does not change although its spec does. Pure.
#pragma once
#include <string>
#include <vector>

#include "events/proto/types.pb.h"

namespace skein::service {

// A node creates a volume with the driver and options of the first task that mounts it, and later tasks get that one.
// Returns a sentence for each volume that has others in `wanted`. Options of the driver `skein` can be changed.
std::vector<std::string> warnings_of_mounts(const ServiceSpec& present, const ServiceSpec& wanted);

}  // namespace skein::service
