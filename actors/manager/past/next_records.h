// Reads the log in batches, for code that folds it up to an index. Any thread; blocks.
#pragma once
#include <algorithm>
#include <string>
#include <vector>

#include "events/store/event_log.h"

namespace skein {

// At least one of the records after `folded`, and none after `last`. REQUIRES: folded < last.
inline Result<std::vector<RecordPtr>> next_records(const EventLog& log, LogIndex folded, LogIndex last) {
  ReadBounds bounds;
  bounds.records_max = std::min<std::size_t>(bounds.records_max, last.value() - folded.value());
  Result<std::vector<RecordPtr>> records = log.read(next(folded), bounds);
  if (!records || !records->empty()) return records;
  return Refusal{Errc::fault, "the log ends before index " + std::to_string(last.value())};
}

}  // namespace skein
