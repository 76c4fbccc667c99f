// The engine actor: owns the names, addresses and uses of this node's containers (plan::EngineClaims), and the actors
// of its standalone containers. It never waits for a container.
//
// receives     ChangeClaims     from the threads behind ClaimRegistry
//              AddContainer     starts a container actor
//              ForContainer     passed on to that actor; a command for an unknown container is refused
//              ContainerGone    from a container actor
//              CloseContainers  ends all container actors
// supervised   by the root; it lives as long as the daemon, in a swarm or not
// restarts as  what the executor has stored
// It and its children are hidden from CAF's count of running actors, by which NodeSystem waits for the swarm's actors.
#pragma once
#include "actors/engine/engine_messages.h"

namespace caf {
class actor_system;
}

namespace skein {

EngineActor spawn_engine(caf::actor_system& system);

}  // namespace skein
