// The paths that containers cannot read unless they ask for another list. Source: moby daemon/pkg/oci/defaults.go.
// Any thread.
#pragma once
#include <string>
#include <vector>

namespace skein {

// Depends on the processors of this machine, which are looked at once.
const std::vector<std::string>& masked_paths();

}  // namespace skein
