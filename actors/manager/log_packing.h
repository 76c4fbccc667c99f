// When a manager packs the old records of its log (EventLog::pack).
#pragma once
#include <cstdint>

#include "events/store/event_log.h"

namespace skein {

// The newest records stay as they were appended: they are read most, and often one by one.
inline constexpr std::uint64_t kUnpackedRecords = 16'384;

// Records between two calls of pack(). A call packs up to twice as many, so a backlog of unpacked records shrinks.
inline constexpr std::uint64_t kPackEvery = kPackedAtOnce / 2;

}  // namespace skein
