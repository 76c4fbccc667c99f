// The paths that containers cannot read unless they ask for another list. Source: moby daemon/pkg/oci/defaults.go.
// Any thread.
#pragma once
#include <array>
#include <string>
#include <vector>

namespace skein {

// These can be read, but not written.
inline constexpr std::array kReadOnlyPaths{"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"};

// Depends on the processors of this machine, which are looked at once.
const std::vector<std::string>& masked_paths();

}  // namespace skein
