// Snapshot retention: which snapshots of a log are kept.
//
// All of them would fill the disk, each with the whole state; the newest alone would make a question about last month
// fold the log from its beginning. So they are spread: the older, the farther apart, never farther than they are old.
// Their number grows with the logarithm of the log's length.
#pragma once
#include <cstdint>
#include <vector>

#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/store/event_log.h"

namespace skein {

// `saved`: ascending. The newest and the `keep` before it stay. Pure.
std::vector<LogIndex> superfluous_snapshots(const std::vector<LogIndex>& saved, std::uint64_t keep);
// Keeps the oldest one of a log that lacks its first records: it may be the beginning (log_beginning.h).
Result<void> drop_superfluous_snapshots(EventLog& log, std::uint64_t keep);

}  // namespace skein
