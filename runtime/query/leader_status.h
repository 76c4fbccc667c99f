// Queries for what only the leader knows, because it is in its memory and not in the log.
//
// A query travels to the leader like a command, and writes no record (events/domain/status_query.h).
// Refused (unavailable): at once if no leader is known, else after `wait`. Threads: any but an actor's.
#pragma once
#include <chrono>

#include "actors/ports/gateway.h"

namespace skein {

inline constexpr std::chrono::seconds kLeaderStatusWait{10};

Result<ProblemList> query_problems(Gateway& gateway, std::chrono::seconds wait);
Result<VolumeStatusList> query_volume_status(Gateway& gateway, std::chrono::seconds wait = kLeaderStatusWait);
Result<RouteStatus> query_route_status(Gateway& gateway, std::chrono::seconds wait = kLeaderStatusWait);
Result<PathStatus> query_path_status(Gateway& gateway, std::chrono::seconds wait = kLeaderStatusWait);

}  // namespace skein
