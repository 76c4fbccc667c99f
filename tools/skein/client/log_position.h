// Converts between moments and positions in the log. Requests single records from the daemon: about twenty to find one
// among a million.
#pragma once
#include <string>

#include "runtime/event_stream/moment.h"
#include "tools/skein/session.h"

namespace skein::cli {

// The first record with a time of at least `time`; if there is none, the one after the last.
Result<LogIndex> first_record_since(Session& session, WallTime time);
// Parses a moment; for an index, returns the time of its record. invalid: not a moment.
Result<WallTime> time_typed(Session& session, const std::string& typed, Future future = Future::refused);
// Returns "&since=1700000000.000000000&until=..." for the engine API; `until` may be in the future.
Result<std::string> time_range(Session& session, const TimeRange& typed);

}  // namespace skein::cli
