#include "actors/engine/engine_actor.h"

#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <utility>

#include "actors/base/crash_loudly.h"
#include "actors/engine/container_actor.h"

namespace skein {
namespace {

struct EngineState {
  static inline const char* name = "engine";
  plan::EngineClaims claims;
  plan::EngineClaims::Ticket last_ticket = 0;
  std::map<plan::EngineClaims::Ticket, std::function<void(const plan::EngineClaims::Grant&)>> waiting;
  std::map<std::string, ContainerActor> containers;  // by key
  bool is_closed = false;
};

using EngineSelf = EngineActor::stateful_pointer<EngineState>;

void change_claims(EngineState& state, const ChangeClaims& change) {
  const plan::EngineClaims::Ticket ticket = ++state.last_ticket;
  if (change.granted) state.waiting[ticket] = change.granted;
  for (const plan::EngineClaims::Grant& grant : change.call(state.claims, ticket))
    state.waiting.extract(grant.ticket).mapped()(grant);
}

void pass_to_container(EngineSelf self, const ForContainer& message) {
  const EngineState& state = self->state;
  if (const auto found = state.containers.find(message.key); found != state.containers.end())
    return self->send(found->second, message);
  if (const auto* submit = std::get_if<SubmitToContainer>(&message.input))
    submit->callbacks.done(state.is_closed ? engine_is_closed()
                                           : Refusal{Errc::not_found, "No such container: " + submit->container_id});
}

EngineActor::behavior_type engine_behavior(EngineSelf self) {
  crash_loudly(self);
  return {
      [self](const ForContainer& message) { pass_to_container(self, message); },
      [self](const CloseContainers& close) {
        self->state.is_closed = true;
        for (const auto& [key, container] : std::exchange(self->state.containers, {})) self->send(container, close);
      },
      [self](const AddContainer& container) {
        if (self->state.is_closed) return;
        self->state.containers[container.facts.key] =
            spawn_container(self->system(), container, caf::actor_cast<EngineActor>(self));
      },
      [self](const ContainerGone& gone) { self->state.containers.erase(gone.key); },
      [self](const ChangeClaims& change) { change_claims(self->state, change); },
  };
}

}  // namespace

EngineActor spawn_engine(caf::actor_system& system) { return system.spawn<caf::hidden>(engine_behavior); }

}  // namespace skein
