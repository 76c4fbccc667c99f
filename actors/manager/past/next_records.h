// Reads the log in batches, for code that folds it up to an index. Any thread; blocks.
#pragma once
#include <algorithm>
#include <string>
#include <vector>

#include "events/store/event_log.h"

namespace skein {

// A scan keeps no records, so it takes more at once than a read.
inline constexpr std::size_t kScannedRecordsMax = 4096;

inline ReadBounds bounds_between(LogIndex folded, LogIndex last, std::size_t records_max = ReadBounds{}.records_max) {
  return {std::min<std::size_t>(records_max, last.value() - folded.value())};
}

inline Refusal log_ends_before(LogIndex last) {
  return {Errc::fault, "the log ends before index " + std::to_string(last.value())};
}

// At least one of the records after `folded`, and none after `last`. REQUIRES: folded < last.
inline Result<std::vector<RecordPtr>> next_records(const EventLog& log, LogIndex folded, LogIndex last) {
  Result<std::vector<RecordPtr>> records = log.read(next(folded), bounds_between(folded, last));
  if (!records || !records->empty()) return records;
  return log_ends_before(last);
}

// The same by EventLog::scan.
inline Result<std::size_t> scan_next_records(const EventLog& log, LogIndex folded, LogIndex last,
                                             const EventLog::RecordVisit& visit) {
  Result<std::size_t> count = log.scan(next(folded), bounds_between(folded, last, kScannedRecordsMax), visit);
  if (!count || *count > 0) return count;
  return log_ends_before(last);
}

}  // namespace skein
