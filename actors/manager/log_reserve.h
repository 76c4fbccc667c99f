// The log actor's care for the disk space that is kept for a retention (docs/dev/design/retention.md).
//
// A majority of the managers must be able to store the records that lead to a drop. So the leader takes no others while
// most of them cannot refill their reserve. Only the log actor calls these.
#pragma once
#include "actors/manager/log_state.h"

namespace skein {

Result<void> admit_to_reserve(LogState& state, const Decision& decision);  // refused: exhausted
// With each tick. True: proposals were refused, and are taken again.
bool follow_reserve(LogState& state);

}  // namespace skein
