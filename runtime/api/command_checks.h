// What is checked about a command for the cluster before it is submitted, whichever socket it came by: the rules, and
// what the leader cannot judge, because it depends on this node or on the parsers of the runtime.
//
// Errors: Docker's texts. Threads: any at once; reads the View only for the few commands that need it.
#pragma once
#include "actors/ports/gateway.h"
#include "runtime/api/access_checks.h"
#include "runtime/containers/local_networks.h"

namespace skein {

Result<void> admit_command(const AccessChecks& checks, const LocalNetworks& networks, const Caller& caller,
                           const Command& command, Gateway& gateway);

// Also for networks of this node alone.
Result<void> check_network_name_and_driver(const NetworkSpec& spec);

}  // namespace skein
