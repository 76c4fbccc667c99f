// Verifies a log in pieces, with one thread for each core. Threads: any; blocks until all records are read.
#pragma once
#include <cstdint>
#include <functional>

#include "events/store/event_log.h"

namespace skein {

struct ChainRange {
  LogIndex first, last;
};
struct ChainReading {
  std::size_t records_at_once = 4096;
  std::function<void(LogIndex from)> begins = {};        // called before each read, on the reading thread
  std::function<void(std::uint64_t records)> ends = {};  // called after it
  std::function<Result<std::size_t>(LogIndex from, ReadBounds)> verify = {};  // empty: EventLog::verify
};

// Verifies the chain of the records in the range. Returns their number, or a refusal that names the index. REQUIRES:
// the range is in the log.
Result<std::uint64_t> verify_range(const EventLog& log, ChainRange range, const ChainReading& reading);

}  // namespace skein
