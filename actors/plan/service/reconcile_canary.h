// The plan for a service while its canary is active (docs/dev/design/canary.md).
//
// The old tasks are kept as if the update had not happened: restarts and further replicas get the previous spec. Each
// new task shares a slot with an old one, so the roll-out stops that one once the canary has passed. Pure.
#pragma once
#include "actors/plan/service/reconcile.h"

namespace skein::plan {

// REQUIRES input.service->canary().active().
ReconcilePlan reconcile_canary(const ReconcileInput& input);

}  // namespace skein::plan
