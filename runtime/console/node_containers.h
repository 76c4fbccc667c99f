// The standalone containers of one node, for the console. They are not in the log, so that node's Engine API is asked.
//
// Only fields that every reader may see are passed on: no command, variables, labels or paths of the node.
// Threads: blocks the caller's. Errors: not_found (no such node), and those of get_from_node().
#pragma once
#include "actors/ports/gateway.h"
#include "runtime/api/json/json_out.h"
#include "runtime/http/router.h"

namespace skein {

// Of the node that the parameter `node` names. `engine`: this node's Engine API.
Result<Json> standalone_containers_of_node(Gateway& gateway, const Answer& engine, const Request& request);

}  // namespace skein
