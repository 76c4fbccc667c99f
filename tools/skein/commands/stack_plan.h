// `skein stack deploy --plan`: runs the deployment on a copy of the cluster, and prints what has changed there.
//
// The plan is not computed apart from the deployment, so it has all that the leader would do. Threads: one.
#pragma once
#include "tools/skein/compose/stack_deployment.h"
#include "tools/skein/session.h"

namespace skein::cli {

struct PlanOutput {
  Format format = Format::table;
  bool show_values = false;
};

// Returns whether the deployment would change a spec or a task. Refused: as the deployment would be.
Result<bool> print_stack_plan(Session& session, const StackParts& parts, const StackObjects* checked,
                              const PlanOutput& output);

}  // namespace skein::cli
