// The life of the daemon's process: its settings, the daemon (daemon.h), and after kShutdownSignal the stop of all
// containers (shutdown_program.h). Errors: a Refusal that names the cause; the process then ends with status 1.
#pragma once
#include "events/base/result.h"
#include "runtime/node/daemon.h"

namespace skein {

// REQUIRES: no other threads yet (signals are blocked here for all of them).
Result<void> run_daemon_process(const DaemonConfig& config, const ReadConfig& read);

}  // namespace skein
