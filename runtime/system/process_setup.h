// Starting a program whose process first changes its own surroundings, such as its mounts. A thread of the daemon could
// do that only by being started for it. See process.h for all else.
#pragma once
#include <sys/types.h>

#include <functional>

#include "events/base/result.h"
#include "runtime/system/process.h"

namespace skein {

// Runs in the child after it has entered the namespaces of its ProcessSpec, while the caller waits. The child shares
// the daemon's memory and may be killed at any moment, so this must only make system calls: no allocation, no lock.
// False: the program is not started, and errno is the cause.
using ProcessSetup = std::function<bool()>;

Result<pid_t> spawn_detached(const ProcessSpec& command, const ProcessSetup& setup);

}  // namespace skein
