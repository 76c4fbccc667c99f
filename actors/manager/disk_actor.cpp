#include "actors/manager/disk_actor.h"

#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <utility>

#include "actors/base/caf_system.h"
#include "actors/base/crash_loudly.h"
#include "actors/base/spawn_in_class.h"

namespace skein {
namespace {

struct DiskActorState {
  static inline const char* name = "disk";
};

DiskActor::behavior_type disk_behavior(DiskActor::stateful_pointer<DiskActorState> self) {
  crash_loudly(self);
  return {
      [self](const DiskJob& job) {
        Result<void> outcome;
        run_blocking(self->system(), [&] { outcome = job.write(); });
        if (job.done) job.done(std::move(outcome));
      },
      [self](CloseDisk) { self->quit(); },
  };
}

}  // namespace

DiskActor spawn_disk(caf::actor_system& system) { return spawn_in_class(system, JobClass::urgent, disk_behavior); }

}  // namespace skein
