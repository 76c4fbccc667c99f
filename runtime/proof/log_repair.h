// Replaces damaged records of a manager's log by copies from other managers.
//
// Only records that cannot be read are replaced. A copy is accepted if the digests around it fit, so it is the record
// that was there. Pages of the database that cannot be read at all are not repaired.
// Threads: any; the call blocks. Errors: fault: it cannot be repaired; unavailable: no manager has the records, or
// `watch` has stopped it. What was replaced until then stays.
#pragma once
#include <cstdint>
#include <functional>
#include <vector>

#include "actors/ports/log_watch.h"
#include "events/store/history_piece.h"
#include "events/store/journaled_log.h"
#include "runtime/proof/chain_check.h"

namespace skein {

// Some of the records that end with `upto`, from another manager.
using CopySource = std::function<Result<HistoryPiece>(LogIndex upto)>;
using ReplaceRecords = std::function<Result<void>(const HistoryPiece&)>;  // as LmdbLog::replace

// How many records were replaced.
Result<std::uint64_t> repair_log(JournaledLog& log, const std::vector<ChainRange>& damaged, const CopySource& copies,
                                 const LogWatch& watch = {});
// The same without a line in the daemon's log.
Result<std::uint64_t> replace_records(const ReplaceRecords& replace, const std::vector<ChainRange>& damaged,
                                      const CopySource& copies, const LogWatch& watch);

}  // namespace skein
