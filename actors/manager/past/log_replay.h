// Replay: computes the digest of the state from the whole log, and compares it with the digests recorded on the way.
//
// Several threads fold ranges of the log, each from a stored state of the past. Such a state is not trusted: its digest
// must equal the one with which the range before it ends. So the result is that of one fold from the beginning.
// Threads: any; blocks. Errors: fault (damage, or a state that differs), unavailable (stopped, or records are missing).
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/log_watch.h"
#include "events/store/event_log.h"
#include "events/views/view.h"

namespace skein {

class PastReader;

struct ReplayPlan {
  std::vector<LogIndex> cuts = {};                     // rising; a range ends at each, and the next begins after it
  std::function<Result<View>(LogIndex)> view_at = {};  // the state at a cut
  unsigned threads = 1;
  // Limits memory: a thread that has buffered this many commands and digests waits until earlier ranges are done.
  std::size_t buffered_steps_max = 131'072;
};

struct ReplayWork {
  LogIndex after, last;                   // the records after `after`, up to and including `last`
  std::size_t tasks = 0;                  // in the present state
  std::uint64_t records_per_command = 1;  // on average, since the oldest command that the present state remembers
};
ReplayWork replay_work(const View& present, LogIndex after);

// Divides the records into ranges of about equal length, and returns the cuts between them. Each thread gets the same
// number of ranges, unless the log is short. A cut is the end of a segment that is not in `unstored` (sorted). Pure.
std::vector<LogIndex> choose_replay_cuts(const ReplayWork& work, std::size_t threads,
                                         const std::vector<LogIndex>& unstored);
ReplayPlan plan_replay(const PastReader& past, const ReplayWork& work);  // `past` must outlive the plan

struct Replayed {
  std::uint64_t records = 0, events = 0;
  std::string digest;
  bool lacks_values = false;  // a record after `last` erases some, so the digest is not the one that `last` had
};
Result<Replayed> replay_all(const EventLog& log, LogIndex last, const LogWatch& watch = {},
                            const ReplayPlan& plan = {});

}  // namespace skein
