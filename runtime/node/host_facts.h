// Host facts: what `docker info` and the node's description say of this machine. Any thread.
#pragma once
#include <string>
#include <vector>

#include "events/proto/types.pb.h"
#include "runtime/api/node_control.h"
#include "runtime/node/daemon_config.h"

namespace skein {

HostFacts read_host_facts(const DaemonConfig& config, const std::string& engine_id);
// Those that may change while the daemon runs: the machine's name, processors and memory.
void look_at_host_again(const DaemonConfig& config, HostFacts& facts);
// Those that a reload of the configuration changes.
void put_settings(const DaemonConfig& config, HostFacts& facts);
NodeDescription describe_node(const HostFacts& facts, const std::vector<std::string>& mounted_volumes = {});

}  // namespace skein
