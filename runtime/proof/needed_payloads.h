// Checks that a log has the payloads that a state needs. A manager stores the records also when the leader could not
// send their payloads, so a log can be without one although all that it contains is intact.
// Threads: any; the check blocks.
#pragma once
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "events/store/event_log.h"
#include "events/views/payload_owners.h"

namespace skein {

// Those that `log` has, but cannot read; those that it does not have.
struct LostPayloads {
  std::vector<NeededPayload> damaged, missing;
};
LostPayloads lost_payloads(const EventLog& log, const std::vector<NeededPayload>& needed);

// Errc::fault names the first owners, unless nothing is lost.
Result<void> report_lost(const LostPayloads& lost);
// All of these steps for a manager that runs, and so may erase payloads meanwhile.
Result<void> check_needed_payloads(const EventLog& log, Gateway& gateway);

}  // namespace skein
