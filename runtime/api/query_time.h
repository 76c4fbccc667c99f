// Times in queries and filters: Unix seconds with an optional fraction ("1700000000.000000123"), or a date with as much
// of a time and a zone as there is ("2024-01-31", "2024-01-31T10:30", "2024-01-31T10:30:00.5+01:00"). Without a zone it
// is this machine's. Source: moby api/types/time/timestamp.go. Pure, but for the machine's time zone; any thread.
#pragma once
#include <optional>
#include <string>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "runtime/query/filters.h"

namespace skein {

Result<std::optional<WallTime>> query_time(const std::string& text);  // nullopt: empty
// The `until` filter of a prune: a time as above, or how long before `now` it is ("24h", "1h30m", "90s", "1500ms").
Result<WallTime> time_before(const std::string& text, WallTime now);
// The latest moment that all of the filter's `until` values allow; without one, any.
Result<WallTime> pruned_until(const Filters& filters, WallTime now);

}  // namespace skein
