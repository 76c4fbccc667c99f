#include "actors/manager/past/time_search.h"

#include <algorithm>
#include <cstdint>

#include "events/views/log_times.h"

namespace skein {

Result<LogIndex> last_index_until(const EventLog& log, const std::vector<TimeSetBack>& set_back, LogIndex committed,
                                  WallTime time) {
  if (set_back.empty()) {
    const Result<LogIndex> found = log.index_at(time.ns);
    return found ? Result<LogIndex>{std::min(*found, committed)} : found;
  }
  const LogPosition base = log.base();
  Record dropped;
  dropped.set_index(base.index.value());
  dropped.set_at_ns(base.at_ns);
  if (corrected_time(set_back, dropped) > time) return LogIndex{};
  std::uint64_t low = base.index.value();  // not after `time`; all records above `high` are
  std::uint64_t high = committed.value();
  while (low < high) {
    const std::uint64_t middle = low + (high - low + 1) / 2;
    const Result<std::vector<RecordPtr>> there = log.read(LogIndex{middle}, {1, 1});
    if (!there) return there.refusal();
    if (!there->empty() && corrected_time(set_back, *there->front()) <= time)
      low = middle;
    else
      high = middle - 1;
  }
  return LogIndex{low};
}

}  // namespace skein
