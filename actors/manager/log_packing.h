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

// Less than one call packs, so that the records that an earlier release has left are packed in time as well.
inline constexpr std::uint64_t kPackEvery = kPackedAtOnce / 2;

// The last record to pack. There is none while another manager runs another release than `own_version`: until then, an
// operator may go back to a release without blocks.
std::optional<LogIndex> last_to_pack(const View& view, std::string_view own_version);

}  // namespace skein
