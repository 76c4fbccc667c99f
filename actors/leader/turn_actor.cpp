#include "actors/leader/turn_actor.h"

#include <caf/local_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/base/crash_loudly.h"
#include "actors/base/spawn_in_class.h"

namespace skein {
namespace {

struct TurnState {
  static inline const char* name = "turns";
};

TurnActor::behavior_type turn_behavior(TurnActor::stateful_pointer<TurnState> self) {
  crash_loudly(self);
  return {[self](const WantTurn& wanted) { self->send(wanted.service, ReconcileNow{0}); }};
}

}  // namespace

TurnActor spawn_turns(caf::local_actor& parent) {
  return spawn_in_class(parent.system(), JobClass::bulk, turn_behavior);
}

}  // namespace skein
