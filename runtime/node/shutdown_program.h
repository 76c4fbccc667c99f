// `skeind stop-containers`: what the daemon's process executes at a shutdown, to stop its containers.
//
// The exec ends all threads of the daemon, also those that wait for a commit or a mount, and keeps the process that
// systemd waits for. The settings are passed as arguments, because the configuration file may have changed.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein {

struct DaemonConfig;
class ServiceManager;

inline constexpr const char* kShutdownProgramWord = "stop-containers";

// Returns only if the exec has failed. Any thread. The signals of the daemon stay blocked.
// `identity`: see last_changes.h.
Refusal become_shutdown_program(const DaemonConfig& config, const ServiceManager& manager, const std::string& identity);
// `arguments`: those after kShutdownProgramWord.
Result<void> run_shutdown_program(const std::vector<std::string>& arguments);

}  // namespace skein
