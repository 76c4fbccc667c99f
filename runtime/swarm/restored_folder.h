// Turns the unpacked folder of a backup into that of a restored manager (actors/plan/node/restore_rules.h).
//
// It needs neither the log nor the node's key, which may be locked, nor its certificate, which may have expired.
// Threads: any; blocks while it asks the managers of the backup.
#pragma once
#include <string>

#include "actors/plan/node/restore_rules.h"
#include "runtime/api/node_control.h"
#include "runtime/wire/enroll/enroll_client.h"

namespace skein {

plan::RestoreMode mode_of(RestoreKind kind);

// Rewrites `dir`/node.json. `advertise_addr` may be empty: as it was. conflict: it is to replace a swarm that works.
Result<RestoreOutcome> prepare_restore(const std::string& dir, const std::string& advertise_addr, RestoreKind kind,
                                       EnrollClient& client);

}  // namespace skein
