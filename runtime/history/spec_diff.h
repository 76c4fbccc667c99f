// The specs that differ between two moments, and the records that changed them (docs/dev/design/changes.md).
//
// Reads two states without their tasks. Unless the request is `complete`, each of the three searches for authors
// (creations, removals, fields) reads at most kAuthorParts parts of the log. A change whose author is not found has
// none; it never gets that of another record.
// Threads: blocks the caller's. Errors: invalid (no such moment, or the wrong order), those of compare_states().
#pragma once
#include <cstddef>

#include "runtime/history/spec_events.h"

namespace skein {

inline constexpr std::size_t kAuthorParts = 12;  // of kSpecPartRecords each

Result<ChangeReport> diff_specs(const SpecReader& reader, const control::DiffRequest& request);

}  // namespace skein
