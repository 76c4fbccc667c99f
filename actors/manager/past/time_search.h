// Finds a moment in a log whose time may have been set back (events/views/log_times.h). Threads: any.
#pragma once
#include <vector>

#include "events/base/clock.h"
#include "events/proto/state.pb.h"
#include "events/store/event_log.h"

namespace skein {

// As EventLog::index_at, by the corrected times of the records up to `committed`.
Result<LogIndex> last_index_until(const EventLog& log, const std::vector<TimeSetBack>& set_back, LogIndex committed,
                                  WallTime time);

}  // namespace skein
