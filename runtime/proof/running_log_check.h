// check_log for the log of a running manager.
//
// check_log does not read the journal, so it cannot compare a snapshot whose last records are still there. For a deep
// check, this function first moves them into the store. Threads: any; blocks.
// Errors: those of check_log; unavailable: those records could not be moved.
#pragma once
#include "events/store/journaled_log.h"
#include "runtime/proof/log_check.h"

namespace skein {

Result<LogCheckReport> check_running_log(JournaledLog& log, const LogCheckOrder& order, const DataKey& key,
                                         const LogWatch& watch);

}  // namespace skein
