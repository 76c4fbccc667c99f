// Folds the records of a log, and compares the state with each snapshot and with the digests that the leader logged.
//
// If older records are missing, folding begins at the oldest snapshot that the records continue.
// Threads: any; blocks. Errors: fault, naming the snapshot or record; those of ErasureCover.
#pragma once
#include <cstdint>
#include <functional>

#include "actors/ports/log_watch.h"
#include "events/store/event_log.h"
#include "events/views/view.h"

namespace skein {

// Is called before each read, with "record" or "snapshot".
using ReadsPart = std::function<void(const char* part, LogIndex index)>;

struct CheckedSnapshots {
  std::uint64_t count = 0;
  View state;  // after `last`; empty if folding could not begin
};
Result<CheckedSnapshots> check_snapshots(const EventLog& log, LogIndex last, LogMeter& meter, const ReadsPart& reads);

}  // namespace skein
