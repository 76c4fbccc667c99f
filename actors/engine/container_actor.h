// The container actor: runs the ContainerLifecycle of one standalone container.
//
// receives     ForContainer     from the engine: commands, ends, results of steps
//              HealthChecked    from the driver
//              ContainerTick    from itself, when a deadline of the lifecycle is due
//              CloseContainers  from the engine: it refuses all commands, and begins no step after that
// sends        ContainerGone to the engine; calls the driver and the callbacks of commands
// supervised   by the engine; it ends when the engine and its timers have dropped their handles
// restarts as  what the executor has stored
#pragma once
#include "actors/engine/engine_messages.h"

namespace caf {
class actor_system;
}

namespace skein {

ContainerActor spawn_container(caf::actor_system& system, const AddContainer& container, const EngineActor& engine);

inline Refusal engine_is_closed() { return {Errc::unavailable, "the node is shutting down"}; }

}  // namespace skein
