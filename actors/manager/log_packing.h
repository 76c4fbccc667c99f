// When a manager packs the old records of its log (EventLog::pack). Pure; any thread.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

#include "events/store/event_log.h"
#include "events/views/view.h"

namespace skein {

// The newest records stay as they were appended: they are read most, and often one by one.
inline constexpr std::uint64_t kUnpackedRecords = 16'384;

// Records between two calls of pack(). A call packs up to twice as many, so a backlog of unpacked records shrinks.
inline constexpr std::uint64_t kPackEvery = kPackedAtOnce / 2;

// The last record to pack. Returns nothing until all managers run `own_version`, so that an operator can still go back
// to a release that cannot read blocks.
std::optional<LogIndex> last_to_pack(const View& view, std::string_view own_version);

}  // namespace skein
