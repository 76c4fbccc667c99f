// The images that the services of the whole cluster have used lately, from the log. A manager keeps them from prune,
// because other nodes get their images from it. Threads: any but an actor's; blocks while it reads.
#pragma once
#include <set>
#include <string>

#include "actors/ports/gateway.h"

namespace skein {

// The first 12 hex digits of their ids. Records that were dropped do not count. Refused: the log cannot be read.
Result<std::set<std::string>> images_used_since(Gateway& gateway, WallTime since);

}  // namespace skein
