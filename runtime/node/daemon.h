// Daemon: creates all parts of a node and connects them. It is the only code that knows all of them.
//
// Order of start: images, executor (finds containers), network plane, swarm node (folds the log, starts the actors),
// sockets. Stop in reverse; containers run on. Blocks until a signal ends it (daemon_signals.h); SIGHUP reads the
// configuration again (config/reloadable.h). Errors: whatever cannot be opened is a Refusal that names it.
#pragma once
#include <functional>

#include "events/base/result.h"
#include "runtime/node/daemon_config.h"

namespace skein {

class ServiceManager;

using ReadConfig = std::function<Result<DaemonConfig>()>;
// Returns the signal that has ended it. After kShutdownSignal, it calls `on_shutdown` when the swarm has been told,
// before it stops (`identity`: last_changes.h).
// REQUIRES block_signals(), the locks of both roots, and no other threads yet.
Result<int> run_daemon(const DaemonConfig& config, const ReadConfig& read, const ServiceManager& manager,
                       const std::function<void(std::string identity)>& on_shutdown);

}  // namespace skein
