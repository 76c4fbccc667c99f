// This node's key of WireGuard. With autolock the disk may have no key, so the file is then a link into the exec root,
// and each boot makes a new key. Threads: one at a time.
#pragma once
#include <string>

#include "events/base/result.h"
#include "runtime/node/daemon_config.h"

namespace skein {

std::string tunnel_key_path(const DaemonConfig& config);
// The public key. Creates the private one, or moves it to where it belongs. REQUIRES that the node is in a swarm.
Result<std::string> place_tunnel_key(const DaemonConfig& config);

}  // namespace skein
