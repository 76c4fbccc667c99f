// Compares the data that a rehearsed command sends with the contents of the real cluster's secrets and configs.
//
// No content leaves the cluster. The comparison is an update that changes nothing, so the rules for `secret update`
// apply to it, and the cluster logs each difference as a refused update. Threads: any that may block.
#pragma once
#include <string>

#include "actors/rehearsal/rehearsal.h"
#include "tools/skein/client/control_client.h"

namespace skein::cli {

// `client` outlives the result. Refused: the caller may not update the file; the cluster does not have that content.
Rehearsal::Compare compare_by(ControlClient& client);
// Connects for each comparison. `host`: "unix://PATH" of either socket of the daemon; links in PATH are not resolved.
Rehearsal::Compare compare_at(std::string host);

}  // namespace skein::cli
