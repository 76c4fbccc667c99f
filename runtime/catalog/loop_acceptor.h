// Accepts connections on an event loop. While the process has no descriptor left, it tries ten times a second instead
// of without pause. Threads: the loop's.
#pragma once
#include <functional>

#include "netmesh/base/event_loop.h"

namespace skein::catalog {

// The loop takes ownership of `listening`, and `take` of each new socket, which is non-blocking.
void accept_in_loop(mesh::EventLoop& loop, int listening, std::function<void(int socket)> take);

}  // namespace skein::catalog
