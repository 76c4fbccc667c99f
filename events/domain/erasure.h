// Erasures: the decisions about them, and what a View remembers of them (docs/dev/design/erasure.md).
//
//   EraseValues   -> ValuesErased, TaskReaped ...
//   FinishErasure -> ErasureFinished
//
// Pure; any thread.
#pragma once
#include <cstdint>
#include <string_view>

#include "events/domain/decision.h"
#include "events/proto/erasure.pb.h"
#include "events/proto/state.pb.h"

namespace skein::erasure {

// Records, versions and tasks that the planner puts into one command; a larger erasure takes several.
inline constexpr int kEntriesAtOnce = 5'000;

// For a command that erases no spec of an existing service.
Result<Decision> decide(const EraseValues& command);
// Refused: the service has got another spec since the plan was made.
Result<Decision> decide(const Service& state, const EraseValues& command);
Result<Decision> decide(const FinishErasure& command);

void evolve(Erasures& erasures, const Event& event, const RecordHead& head);

// A restored log uses indexes again, so the time counts, too.
bool has_carried_out(const NodeDescription& node, const OutputErasure& order);

std::uint64_t last_of(const Erasures& erasures);                                // 0: there is none
std::uint64_t finished_on(const Erasures& erasures, std::string_view node_id);  // 0: none is finished

}  // namespace skein::erasure
