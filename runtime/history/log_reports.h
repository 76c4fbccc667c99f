// The reports of Verify and Replay (events/proto/control.proto). Threads: any; the calls block until all is read, or
// until `watch` stops them.
#pragma once
#include "actors/ports/gateway.h"
#include "actors/ports/log_audit.h"
#include "events/proto/control.pb.h"

namespace skein {

// `audit`: nullptr for a log in memory (skein rehearse), which has no disk that could be damaged.
Result<control::VerifyReport> verify_log(Gateway& gateway, LogAudit* audit, const control::VerifyRequest& request,
                                         const LogWatch& watch);
Result<control::ReplayReport> replay_log(Gateway& gateway, const LogWatch& watch);

}  // namespace skein
