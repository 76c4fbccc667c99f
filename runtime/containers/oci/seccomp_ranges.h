// Shortens a compiled seccomp filter, which the kernel translates anew for each container and each exec.
//
// libseccomp compares the number of a call with each allowed one in turn. The result searches ranges of numbers
// instead, and returns the same for every input. Pure.
#pragma once
#include <linux/filter.h>

#include <vector>

namespace skein {

using BpfProgram = std::vector<sock_filter>;

// Returns `filter` itself if it is invalid, has an instruction that libseccomp does not use, or would not get shorter.
BpfProgram with_merged_ranges(const BpfProgram& filter);

}  // namespace skein
