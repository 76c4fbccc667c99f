// Small files that the daemon writes into its roots when it starts.
#pragma once
#include <string>

#include "events/base/result.h"
#include "events/base/rng.h"
#include "runtime/node/daemon_config.h"

namespace skein {

// Reads the engine's id from the data root, or creates it.
Result<std::string> engine_id(const std::string& data_root, Rng& rng);

// The resolv.conf by which the embedded DNS servers of containers ask for other names: the node's, or one for --dns.
Result<std::string> resolvers_file(const DaemonConfig& config);

}  // namespace skein
