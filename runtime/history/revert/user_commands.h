// Searches the log for the commands with which users have changed a stack, a service or the cluster.
//
// Reads only segments with the right terms, and a bounded number of them in one search. Threads: any but an
// actor's; blocks while the log is read. Errors: the log's.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "actors/plan/revert/change_bursts.h"
#include "actors/ports/gateway.h"

namespace skein {

inline constexpr std::size_t kSearchedSegmentsMax = 256;  // for a moment that the user needs
inline constexpr std::size_t kNearbySegmentsMax = 8;      // for advice about a moment, which must be quick

// These return commands in the order of the log: enough of them for bursts_of() to find the burst at `index`.
//
// The commands up to `index`. With `at_ns`, none if there was none in the pause of a burst before that time. Without
// it, they reach back to one that had an effect, however old it is.
Result<std::vector<plan::UserCommand>> commands_until(Gateway& gateway, const plan::RevertScope& scope,
                                                      std::uint64_t index, std::optional<std::int64_t> at_ns);
// The commands after `index` and up to `last`; none if there was none in the pause of a burst after `at_ns`.
Result<std::vector<plan::UserCommand>> commands_after(Gateway& gateway, const plan::RevertScope& scope,
                                                      std::uint64_t index, std::int64_t at_ns, std::uint64_t last);

// All commands in `range`, however many segments it has.
Result<std::vector<plan::UserCommand>> commands_within(Gateway& gateway, const plan::RevertScope& scope,
                                                       LogRange range);

// The first record in `range` that has these terms and is accepted; nullptr if there is none.
Result<RecordPtr> first_record_with(Gateway& gateway, const TermQuery& terms, LogRange range, std::size_t segments_max,
                                    const std::function<bool(const Record&)>& accepts);

}  // namespace skein
