// Reads how this node reaches the others of its swarm: its managers, and, if it is one itself, every node.
//
// Needs root. Leaves the facts as they are if no daemon answers, or the node is in no swarm. Blocks: up to a second for
// each node, and some more for one that loses packets.
#pragma once
#include "events/base/clock.h"
#include "tools/skein/client/engine_client.h"
#include "tools/skein/doctor/machine_facts.h"

namespace skein::cli {

void read_cluster(EngineClient& engine, const std::string& exec_root, const Clock& clock, MachineFacts& facts);

// The way to a manager, with that of large packets. `typed`: HOST or HOST:PORT.
ManagerPath read_manager(const std::string& typed, const Clock& clock);

}  // namespace skein::cli
