// Warnings for labels of a service that look like Skein's own (skein_labels.h), but cannot have the intended effect.
//
// These are not refusals, because earlier releases accept such specs. Pure.
#pragma once
#include <string>
#include <vector>

#include "events/proto/types.pb.h"

namespace skein::service {

// For a mistyped key, a service's label on the container, a schedule without a date, and a service that waits for
// itself. Labels that `present` has with the same value get no warning.
std::vector<std::string> warnings_of_labels(const ServiceSpec& present, const ServiceSpec& wanted);

}  // namespace skein::service
