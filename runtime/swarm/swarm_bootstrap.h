// Swarm bootstrap: how this machine gets a place in a swarm: it founds one, or joins one by a token. Both write the
// folder that AgentServices opens (node.json and certificates); they start nothing. What the folder held before is
// gone.
//
// Threads: one at a time. Errors: Docker's texts; after one the folder means nothing.
#pragma once
#include <string>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "events/base/rng.h"
#include "events/proto/commands.pb.h"
#include "events/proto/wire.pb.h"
#include "runtime/api/node_control.h"
#include "runtime/swarm/node_file.h"
#include "runtime/system/gate.h"
#include "runtime/wire/enroll/enroll_client.h"

namespace skein {

struct BootstrapParts {
  std::string dir;  // <data-root>/swarm
  const Clock& clock;
  Rng& rng;
  const NodeDescription& description;
};

// For calls to managers that are made without a running node. interrupt() ends them for good, from any thread.
struct Enrollment {
  EnrollClient client;
  Gate gate;
  void interrupt() {
    gate.refuse();
    client.stop();
  }
};

// The command that founds the cluster, to be submitted once this node manages its own empty log. Secret.
Result<Command> found_swarm(const BootstrapParts& parts, const SwarmInit& request);

// unavailable: no manager could be reached, with what is wrong on the way. invalid: "A valid join token is necessary to
// join this cluster".
Result<NodeRole> join_swarm(const BootstrapParts& parts, const SwarmJoin& request, Enrollment& enrollment);
inline Result<NodeRole> join_swarm(const BootstrapParts& parts, const SwarmJoin& request) {
  Enrollment uninterrupted;
  return join_swarm(parts, request, uninterrupted);
}

// For a node that has joined, and that no manager answers any more: a line that begins with a line break, or nothing.
std::string why_managers_are_silent(const std::vector<wire::ManagerAddress>& managers, const Clock& clock);

}  // namespace skein
