// Whether the node's docker0 is left over from an engine that does not run any more.
//
// dockerd leaves its bridge behind when it stops. Whoever starts skeind in its place expects docker0 with its address,
// not a second bridge beside it. Threads: any; works in the network namespace of the caller.
#pragma once
#include <string>

namespace skein {

// Removes the bridge, with its addresses and routes. False: nothing was changed, because an engine runs in this network
// namespace (dockerd, or another skeind), something is connected to the bridge, or it is no bridge.
bool remove_abandoned_bridge(const std::string& name);

}  // namespace skein
