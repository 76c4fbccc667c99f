// ManagerGateway: the Gateway of a node that is a manager; turns blocking calls of foreign threads into messages to its
// actors. Holds handles only: when the actors have ended, every call is answered "unavailable" or "outcome unknown".
#pragma once
#include <memory>

#include "actors/manager/manager_actors.h"
#include "actors/ports/gateway.h"

namespace skein {

// `keep`: what must outlive the handles in `manager` (the actor system).
std::shared_ptr<Gateway> make_gateway(ManagerHandles manager, std::shared_ptr<const void> keep);
// For a rehearsal, which has no requests to judge a canary by: updates skip theirs.
std::shared_ptr<Gateway> make_rehearsal_gateway(ManagerHandles manager);

}  // namespace skein
