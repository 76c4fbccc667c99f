// Daemon: creates all parts of a node and connects them. It is the only code that knows all of them.
//
// Order of start: roots and locks, images, executor (finds containers), network plane, swarm node (folds the log,
// starts the actors), sockets. Stop in reverse; containers run on. Blocks until SIGTERM or SIGINT; SIGHUP reads the
// configuration again (config/reloadable.h). Errors: whatever cannot be opened is a Refusal that names it; the process
// then ends with status 1.
#pragma once
#include <functional>

#include "events/base/result.h"
#include "runtime/node/daemon_config.h"

namespace skein {

// REQUIRES: no other threads yet (signals are blocked here for all of them).
using ReadConfig = std::function<Result<DaemonConfig>()>;
Result<void> run_daemon(const DaemonConfig& config, const ReadConfig& read);

}  // namespace skein
