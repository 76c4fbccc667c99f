// Stops the containers that a daemon has left running, all at once: each gets its stop signal and its grace period.
// Plugins that run in containers follow, because the others may still write to their volumes.
//
// To a daemon that starts later this looks like a reboot. Standalone containers follow their restart policies, and
// tasks have failed, whatever their exit codes are. Blocks. The caller holds the locks of both roots.
#pragma once
#include <cstdint>
#include <functional>
#include <string>

#include "events/base/result.h"
#include "runtime/containers/container_defaults.h"

namespace skein {

struct DaemonConfig;

struct ContainerShutdown {
  std::int64_t grace_max_ns = 0;
  ContainerDefaults defaults = {};         // without a budget for the output of removed containers, that is deleted
  std::function<void()> each_second = {};  // called while containers are stopping
  std::string identity = {};               // with it, copies get the last changes of volumes (last_changes.h)
};

// Refused: the containers cannot be read, or some have not ended even after SIGKILL.
Result<void> shut_down_containers(const DaemonConfig& config, ContainerShutdown how);

}  // namespace skein
