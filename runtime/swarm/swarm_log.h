// Changes a manager's log when a new cluster replaces the old one: with this manager or without it.
//
// A manager that a forced new cluster has excluded joins that cluster. Its old log may contain records that the new
// cluster lacks. So the log is not removed, but moved to <data root>/swarm.left-behind-<time>, with the keys to decrypt
// it. That folder is complete: if it is moved back to `swarm`, skeind starts from it (docs/dev/design/managers.md).
// Threads: any; the log's owner. Errors: fault, naming the path.
#pragma once
#include <string>

#include "events/base/clock.h"
#include "events/store/event_log.h"
#include "runtime/identity/issued_at.h"

namespace skein {

// Whether the log belongs to a cluster that was replaced by the one that issued this node's certificate.
bool is_left_behind(const EventLog& log, const IssuedAt& certificate);
// The same, as reported by another manager: known before this node gets such a certificate, and even if it gets none.
bool is_replaced(const EventLog& log);

// Moves `dir`/log to another folder and returns its path. REQUIRES: the log is not open.
Result<std::string> keep_aside(const std::string& dir, WallTime now);

// Gives an empty log the term of the certificate, so that leaders of an earlier cluster cannot use this manager.
Result<void> begin_after(EventLog& log, const IssuedAt& certificate);

}  // namespace skein
