// Checks the steps of a revert before any is taken, by carrying them out on a copy of the objects.
//
// Finds what the leader would refuse: an object that has changed since the plan; a name, port, subnet or VXLAN id that
// is taken; a destroyed content; erased values; the removal of something that is in use; a volume that cannot be
// restored. The planner calls it, and the leader again before it logs the revert. Pure: any thread.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "actors/plan/revert/revert_state.h"
#include "events/proto/revert.pb.h"

namespace skein::plan {

// One text for each step that would be refused; none: all can be taken.
std::vector<std::string> check_steps(RevertState state, std::span<const RevertStep> steps);

// "create service web"
std::string step_text(const RevertStep& step);

}  // namespace skein::plan
