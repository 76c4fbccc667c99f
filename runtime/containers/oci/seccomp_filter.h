// Compiles a seccomp profile in the OCI format with libseccomp, as crun would, and adds what runc adds.
//
// A call that is newer than all calls of the profile gets ENOSYS in place of the default action. So a program falls
// back to an older call, as it does with Docker. Source: the OCI runtime specification; runc issue 2151.
#pragma once
#include <nlohmann/json_fwd.hpp>

#include "runtime/containers/oci/seccomp_ranges.h"

namespace skein {

// Empty: the profile is invalid, or has an action that only crun can set up.
BpfProgram compiled_seccomp_filter(const nlohmann::json& profile);

}  // namespace skein
