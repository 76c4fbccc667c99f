// HistoryPiece: consecutive records and the position that they follow. One manager sends it to another whose log lacks
// these records, or has them damaged.
// Pure reads; any thread.
#pragma once
#include <functional>
#include <vector>

#include "events/base/result.h"
#include "events/store/event_log.h"

namespace skein {

struct HistoryPiece {
  LogPosition before;
  std::vector<RecordPtr> records;
};

// The last of the records up to `upto`: as many as `bounds` allow, but at least one. Errors: as EventLog::read;
// not_found if the log begins after `upto` or ends before it.
Result<HistoryPiece> records_upto(const EventLog& log, LogIndex upto, ReadBounds bounds);

// Of a record, or of the log's base. Errors, here and below: as EventLog::read; fault if the log ends earlier.
Result<LogPosition> position_in(const EventLog& log, LogIndex index);
// Visits the records after `before`, up to `last`.
Result<void> each_record(const EventLog& log, LogIndex before, LogIndex last,
                         const std::function<void(const Record&)>& visit);

}  // namespace skein
