// Repairs the log of a manager that no daemon is using (stopped_log.h).
//
// Damaged records are replaced as in log_repair.h, by copies from other managers or from another stopped log. The last
// record has no successor in the database, so its copy must fit the journal or the position file. A damaged snapshot is
// removed if the records give its state again. Values that a copy brings back are erased again.
// Threads: one; blocks. Errors: as log_repair.h and stopped_log.h.
#pragma once
#include <cstdint>

#include "actors/ports/log_watch.h"
#include "runtime/proof/stopped_log.h"

namespace skein {

struct StoppedRepair {
  std::uint64_t records = 0;    // replaced
  std::uint64_t snapshots = 0;  // removed
};

// `from`: null to ask the other managers, with the certificate in `log`.
Result<StoppedRepair> repair_stopped_log(StoppedLog& log, const StoppedLog* from, const LogWatch& watch);

}  // namespace skein
