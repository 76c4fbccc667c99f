// The plan of a revert in words and as JSON (docs/user/undo.md).
#pragma once
#include "events/proto/revert.pb.h"
#include "runtime/api/json/json_out.h"
#include "tools/skein/format/terminal.h"

namespace skein::cli {

// Without its refusals.
void print_revert_plan(Terminal& console, const RevertRequest& request, const RevertPlan& plan);
Json revert_plan_json(const RevertPlan& plan);

}  // namespace skein::cli
