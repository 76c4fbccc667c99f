// Kills a container that may be frozen: with cgroups v1, a frozen process does not act on SIGKILL.
//
// A kill signals and then looks for a freeze; a pause freezes and then asks is_killed(). So one of two that run at the
// same time sees the other. Threads: any.
#pragma once
#include <chrono>
#include <string>

#include "runtime/containers/processes/cgroups.h"
#include "runtime/system/process.h"

namespace skein {

// No frozen process runs its program again. Returns false if `init`, the first process, had ended.
bool kill_container(const Cgroups& cgroups, const std::string& container_id, const ProcessName& init);

// Kills what has outlived the first process, which happens in a shared PID namespace, and waits for its end.
// Returns false if processes are left after `limit`.
bool kill_remaining(const Cgroups& cgroups, const std::string& container_id, std::chrono::milliseconds limit);

// Whether `init` is the first process of the PID namespace of `process`.
bool dies_with(const ProcessName& process, const ProcessName& init);

// Whether `process` is in the container, and its parent is not: the first process, and those of `crun exec`.
bool has_entered(const Cgroups& cgroups, const std::string& container_id, const ProcessName& process);

// Whether the process has got SIGKILL, or has ended.
bool is_killed(const ProcessName& process);

}  // namespace skein
