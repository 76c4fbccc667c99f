// Finds positions in the log, by time or counted from its end. Any thread; blocks while the log is read.
#pragma once
#include <cstdint>
#include <optional>

#include "actors/ports/gateway.h"
#include "runtime/event_stream/log_line.h"
#include "runtime/history/record_filter.h"

namespace skein {

// The position before the newest `count` events in the range that pass the filter; nullopt: there are fewer.
Result<std::optional<EventPosition>> place_of_last(Gateway& gateway, const RecordFilter& filter, LogRange range,
                                                   std::uint64_t count);

}  // namespace skein
