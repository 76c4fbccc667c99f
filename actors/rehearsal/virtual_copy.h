// A copy of a cluster in virtual time: the leader's own actors run on the caller's thread, with simulated nodes for
// those that are ready. No real time passes, and the same state always gives the same result.
//
// Threads: the caller's, which is no actor's. Errors: see run_to_rest().
#pragma once
#include <functional>

#include "events/base/result.h"
#include "events/views/view.h"

namespace skein {

// Runs the copy from the time of `state` on, until nothing was logged for a few seconds or a minute has passed, and
// calls `reader` with the result. Refused: the state has no manager, or the copy's manager has failed.
Result<void> run_to_rest(const Snapshot& state, const std::function<void(const View&)>& reader);

}  // namespace skein
