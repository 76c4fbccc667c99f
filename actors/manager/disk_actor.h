// The disk actor: runs the writes that commits wait for, one after another.
//
// It is the only actor that blocks a worker of the scheduler (run_blocking). The worker that has proposed a record also
// flushes it and goes on with its commit, which saves two wake-ups.
#pragma once
#include <functional>

#include "actors/base/caf_compat.h"
#include "events/base/result.h"

namespace skein {

struct DiskJob {
  std::function<Result<void>()> write;
  std::function<void(Result<void>)> done;  // may be empty; must not block
};

// Ends the actor after all earlier jobs.
struct CloseDisk {};

using DiskActor = serves<void(DiskJob), void(CloseDisk)>;

DiskActor spawn_disk(caf::actor_system& system);

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::DiskJob)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::CloseDisk)
