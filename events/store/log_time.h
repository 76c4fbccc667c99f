// The rule for the times of records: they never go back, except with a record that logs ClockStepped
// (docs/dev/design/time.md). Pure; any thread.
#pragma once
#include <algorithm>
#include <cstdint>

#include "events/proto/record.pb.h"

namespace skein {

inline bool steps_clock(const Record& record) {
  return std::ranges::any_of(record.events(), [](const Event& event) { return event.has_clock_stepped(); });
}

inline bool follows_in_time(std::int64_t before_ns, const Record& record) {
  return record.at_ns() >= before_ns || steps_clock(record);
}

}  // namespace skein
