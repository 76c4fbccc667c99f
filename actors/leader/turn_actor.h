// The turn actor: tells service actors when to plan. It answers at once, but waits for a worker in one queue with the
// node actors (actors/base/job_class.h). So on a busy leader, one plan covers the reports of all nodes, while
// commands to the service do not wait for them.
//
// stands for   nothing; on the leader, for one term
// receives     WantTurn       from a service's actor
// sends        ReconcileNow   to that actor
// supervised   by nobody: it has no state, and ends with its last handle
#pragma once
#include "actors/base/messages.h"

namespace caf {
class local_actor;
}

namespace skein {

struct WantTurn {
  ServiceActor service;
};
using TurnActor = serves<void(WantTurn)>;

TurnActor spawn_turns(caf::local_actor& parent);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::WantTurn)
