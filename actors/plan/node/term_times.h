// Finds jumps of the cluster's time in the log (docs/dev/design/time.md). Pure.
//
// Within a term, the time runs with a monotonic clock; it can jump only between terms. Both functions read O(log n)
// records for each of at most 256 terms.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "events/base/clock.h"
#include "events/base/ids.h"
#include "events/proto/record.pb.h"

namespace skein::plan {

using TermRecordAt = std::function<std::shared_ptr<const Record>(LogIndex)>;  // null: dropped, or unreadable

struct StepBack {
  WallTime from, to;
  LogIndex last;  // of the log; a record of the present term
  TermRecordAt record_at;
};

// How long the clocks must stay behind before the step. If the time is ahead because of jumps, the terms since then fit
// between the last correct record and the new time. Otherwise the managers' clocks may be wrong instead. The result is
// the time that does not fit, at most a day, and 0 if that is less than a minute.
std::int64_t delay_of_step_ns(const StepBack& step);

// The time of the record `last`, less the gaps before the terms that began within a day of it. nullopt: no such record.
std::optional<WallTime> time_without_recent_jumps(LogIndex last, const TermRecordAt& record_at);

}  // namespace skein::plan
