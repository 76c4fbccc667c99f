// Parses moments: "10m", "10 minutes ago", "yesterday 14:00", "2026-12-22 00:10", "00:26", RFC 3339, the formats of
// `log tail`, seconds since 1970 as in docker, or a log index. The client and the event stream both use it.
//
// Without a zone, the time is local. Pure, except for the local zone. Errors: invalid, with the text that was
// typed and the reason.
#pragma once
#include <cstdint>
#include <string>

#include "actors/ports/gateway.h"
#include "events/base/result.h"
#include "events/proto/tags.pb.h"

namespace skein {

// What a moment is used for. Times are printed without their last digits, so a time with seconds stands for an
// interval: "12:10:01.082" for a millisecond, "12:10:01" for a second. Whole seconds in RFC 3339 are exact.
enum class Bound {
  from,  // the first event to show: the start of the interval. Not in the future
  at,    // the state after it: the end of the interval, or now if that is earlier. Not in the future
  to,    // the last event to show: the end of the interval. A stream may end in the future
};

// Whole numbers below 1,000,000,000 are log indexes, larger ones are seconds since 1970.
Result<Moment> parse_moment(const std::string& typed, WallTime now, Bound bound = Bound::from);
// A tag names the state after a record, so the events `from` it begin with the next one.
Moment moment_of_tag(const Tag& tag, Bound bound);
// Whether the text has the form of an index or a time. Other words may be names of tags.
bool is_index_or_time(const std::string& typed);
// How many seconds something lasts, given as a duration ("30d", "2 weeks") or as the time of its end. At least 1.
Result<std::int64_t> parse_lifetime(const std::string& typed, WallTime now);

}  // namespace skein
