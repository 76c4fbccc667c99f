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
};

// `tasks`: their number in the present state. `past` must outlive the plan.
ReplayPlan plan_replay(const PastReader& past, LogIndex last, std::size_t tasks);

struct Replayed {
  std::uint64_t records = 0, events = 0;
  std::string digest;
  bool lacks_values = false;  // a record after `last` erases some, so the digest is not the one that `last` had
};
Result<Replayed> replay_all(const EventLog& log, LogIndex last, const LogWatch& watch = {},
                            const ReplayPlan& plan = {});

}  // namespace skein
