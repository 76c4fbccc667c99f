// The beginning of a log whose oldest records were dropped (docs/dev/design/retention.md): its oldest snapshot, which
// has a DroppedTree. It stands for the records up to its index, and cannot be computed again.
//
// It is stored before any of them is dropped, so after a crash the log may still have some.
// Threads: as the calls of EventLog for snapshots. Errors: the log's.
#pragma once
#include <memory>
#include <string_view>

#include "events/store/event_log.h"

namespace skein {

// nullptr: the log begins with record 1. unavailable: the beginning, or records after it, are not on this manager yet.
Result<std::shared_ptr<const Snapshot>> beginning_of(const EventLog& log);

// Whether `snapshot` is the beginning that the leader has decided on, by the digest and the tree of its records.
bool is_beginning_after(const Snapshot& snapshot, const DroppedRecords& dropped);

// Saves `bytes` as the snapshot at `index`, reads it back, and removes the older snapshots. Drops no record.
Result<void> store_beginning(EventLog& log, LogIndex index, std::string_view bytes);

}  // namespace skein
