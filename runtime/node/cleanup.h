// Cleanup: removes what a stopped daemon has left on its machine: running containers and their mounts, interfaces,
// namespaces, firewall rules and cgroups.
//
// Used when the package is removed. Images, volumes, files of containers and the log stay. Containers are stopped as in
// a shutdown (container_shutdown.h), with a grace period of at most 90 s.
// Errors: Errc::unavailable while a daemon uses the same roots; else what could not be removed. The rest is done
// anyway.
#pragma once
#include "events/base/result.h"

namespace skein {

struct DaemonConfig;

// Does nothing if no daemon with these roots has ever run.
Result<void> clean_up(const DaemonConfig& config);

}  // namespace skein
