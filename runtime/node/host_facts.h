// Host facts: what `docker info` and the node's description say of this machine. Any thread.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "events/proto/types.pb.h"
#include "runtime/api/node_control.h"
#include "runtime/node/daemon_config.h"
#include "runtime/system/published.h"

namespace skein {

HostFacts read_host_facts(const DaemonConfig& config, const std::string& engine_id);
NodeDescription describe_node(const HostFacts& facts, const std::vector<std::string>& mounted_volumes);

// The facts of a running daemon.
class CurrentFacts {
 public:
  // `config` outlives it. The last label of `at_start` is the daemon's own, and survives reloads.
  CurrentFacts(const DaemonConfig& config, HostFacts at_start) : config_{config}, facts_{std::move(at_start)} {}
  HostFacts get() const;                            // reads the machine's name, processors and memory again
  void set_settings(const DaemonConfig& reloaded);  // one thread at a time

 private:
  const DaemonConfig& config_;
  Published<HostFacts> facts_;
};

}  // namespace skein
