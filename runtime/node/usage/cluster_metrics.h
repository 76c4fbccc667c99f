// The metrics of consensus, services, rollouts, routes and problems (docs/user/metrics.md).
//
// Asks the leader for routes and problems, and waits some seconds at most. Threads: any but an actor's.
#pragma once
#include <string>

#include "actors/ports/gateway.h"

namespace skein {

std::string cluster_metrics_text(Gateway& gateway);

}  // namespace skein
