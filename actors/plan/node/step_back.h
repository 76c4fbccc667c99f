// Compares a step back of the cluster's time with the log (docs/dev/design/time.md). Pure.
//
// Within a term, the time runs with a monotonic clock; it can jump only between terms. If the time is ahead because of
// such jumps, the terms since then fit between the last correct record and the new time. If they do not fit, the
// managers' clocks may be wrong instead.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>

#include "events/base/clock.h"
#include "events/base/ids.h"
#include "events/proto/record.pb.h"

namespace skein::plan {

struct StepBack {
  WallTime from, to;
  LogIndex last;                                                     // of the log; a record of the present term
  std::function<std::shared_ptr<const Record>(LogIndex)> record_at;  // null: dropped, or unreadable
};

// How long the clocks must stay behind before the step: the time that does not fit, at most a day, and 0 if that
// is less than a minute. Reads O(log n) records for each of at most 256 terms.
std::int64_t delay_of_step_ns(const StepBack& step);

}  // namespace skein::plan
