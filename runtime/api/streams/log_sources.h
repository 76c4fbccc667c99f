// Where the output of a scope can be, and where it can no longer be read. Threads: any; they read the View.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "runtime/containers/logs/scope_logs.h"

namespace skein {

// One order for another node.
struct NodeLogSource {
  std::string node_id;
  bool has_tasks = false;  // false: it can have only the output of tasks that the cluster has forgotten
};

// Returns nothing if the View is still at `checked`, which it sets.
std::optional<std::vector<NodeLogSource>> log_sources(Gateway& gateway, const LogScope& scope,
                                                      std::optional<LogIndex>& checked);

// A sentence about removed nodes that may have had output of forgotten tasks since `since`; empty: there are none.
std::string lost_sources(Gateway& gateway, const LogScope& scope, WallTime since);

// Tasks of the scope that ran until `since` or later, and whose container their node did not find again.
std::vector<TaskPtr> tasks_with_lost_container(Gateway& gateway, const LogScope& scope, WallTime since);

}  // namespace skein
