// Parses moments: "10m", "10 minutes ago", "yesterday 14:00", "2026-12-22 00:10", "00:26", RFC 3339, the format of
// `log tail`, seconds since 1970 as in docker, or a log index. The client and the event stream both use it.
//
// Without a zone, the time is local. Pure, except for the local zone. Errors: invalid, with the text that was
// typed and the reason.
#pragma once
#include <cstdint>
#include <string>

#include "actors/ports/gateway.h"
#include "events/base/result.h"

namespace skein {

enum class Future : bool { refused, allowed };  // a stream may end at a moment in the future

// Whole numbers below 1,000,000,000 are log indexes, larger ones are seconds since 1970.
Result<Moment> parse_moment(const std::string& typed, WallTime now, Future future = Future::refused);
// How many seconds something lasts, given as a duration ("30d", "2 weeks") or as the time of its end. At least 1.
Result<std::int64_t> parse_lifetime(const std::string& typed, WallTime now);

}  // namespace skein
