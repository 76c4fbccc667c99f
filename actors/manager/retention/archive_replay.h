// Folds the records of an archive, and compares the states on the way with those in its files and with the digests that
// the leader has logged.
//
// A logged digest covers all values and the remembered commands. So it is compared only if folding began with record 1,
// and up to the first record with hidden values. Threads: any; blocks. Errors: fault: damage, or a state that differs;
// not_found: no file has a state to begin with; unavailable: stopped.
#pragma once
#include <cstdint>

#include "actors/ports/log_watch.h"
#include "events/store/archive/archived_log.h"

namespace skein {

struct ArchiveReplay {
  std::uint64_t records = 0, events = 0;
  std::uint64_t skipped = 0;  // records that follow no state, at the start of the archive or after a gap
  std::uint64_t states = 0;   // of files, that were compared without their values
  std::uint64_t digests = 0, digests_not_compared = 0;
};

Result<ArchiveReplay> replay_archive(const ArchivedLog& archive, const LogWatch& watch);

}  // namespace skein
