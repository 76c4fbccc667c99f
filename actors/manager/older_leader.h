// Commands of this release on their way to a leader of 0.2, which takes unknown labels for plain ones, the volume
// driver `skein` for a plugin, and unknown commands for empty ones. They get the refusal that a leader of this release
// gives while a manager runs 0.2. Pure.
#pragma once
#include <string>

#include "events/base/result.h"
#include "events/proto/commands.pb.h"
#include "events/views/view.h"

namespace skein {

// Whether check_leader_release() can refuse the command. It needs no state, so other commands cost no read.
bool may_need_new_leader(const Command& command);
// `leader_id`: empty if none is known; then any manager may become the leader.
Result<void> check_leader_release(const Command& command, const View& state, const std::string& leader_id);

// `answer` as the caller is to see it.
Outcome with_release_named(const Command& command, const Outcome& answer);

}  // namespace skein
