// Prepares the log of a backup for its first start, and marks the sessions of a restore that is not confirmed
// (actors/plan/node/restore_rules.h). Threads: any; the log's owner. Errors: those of the log.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/ports/manager_endpoint.h"
#include "events/base/clock.h"
#include "events/store/event_log.h"

namespace skein {

std::vector<RaftPeer> managers_in(const EventLog& log);  // by its hard state

// Makes this manager the only member, without an epoch. The other members are never contacted. Returns the new term.
Result<Term> continue_apart(EventLog& log, const std::string& node_id, const std::string& addr, WallTime now);

// Call it before the log is used for a forced new cluster, whose epoch is then higher than any that the backup's
// cluster has. `former`: managers that the log has lost by continue_apart(); the new cluster tells them, too.
Result<void> prepare_replacement(EventLog& log, const std::vector<wire::ManagerAddress>& former, WallTime now);

// `endpoint`, but agents are told that the restore is unconfirmed while `gives_way` says so.
std::shared_ptr<ManagerEndpoint> unconfirmed_endpoint(std::shared_ptr<ManagerEndpoint> endpoint,
                                                      std::function<bool()> gives_way);

}  // namespace skein
