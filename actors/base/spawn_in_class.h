// Spawns an actor with a JobClass. CAF tells its scheduler nothing else about an actor, so the class is one of the
// actor's flags, between those that CAF uses. The actor has it from its first step on.
#pragma once
#include <caf/abstract_actor.hpp>
#include <caf/actor_system.hpp>
#include <type_traits>
#include <utility>

#include "actors/base/job_class.h"

namespace skein {

constexpr int flag_of(JobClass kind) { return std::to_underlying(kind) << 20; }
static_assert(caf::abstract_actor::is_shutting_down_flag < flag_of(JobClass::urgent) &&
              flag_of(JobClass::bulk) < caf::abstract_channel::is_abstract_actor_flag);

template <class Behavior, class... Args>
auto spawn_in_class(caf::actor_system& system, JobClass kind, Behavior behavior, Args&&... args) {
  caf::actor_config config;
  config.add_flag(flag_of(kind));
  return system.spawn_functor(std::true_type{}, config, behavior, std::forward<Args>(args)...);
}

}  // namespace skein
