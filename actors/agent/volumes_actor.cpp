#include "actors/agent/volumes_actor.h"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "actors/agent/node_volumes.h"
#include "actors/base/crash_loudly.h"

namespace skein {
namespace {

struct VolumesState {
  static inline const char* name = "volumes";
  std::unique_ptr<NodeVolumes> volumes;
};

using VolumesActor = VolumeOrderTaker::extend_with<serves<void(VolumeStep)>>;
using VolumesSelf = VolumesActor::stateful_pointer<VolumesState>;

VolumesActor::behavior_type keep_volumes(VolumesSelf self, const VolumesArgs& args) {
  crash_loudly(self);
  NodeVolumes::Thread thread;
  // The address is weak, because the store may hold a callback for longer than the actor system exists.
  thread.post = [address = self->address()](std::function<void()> act) {
    if (const auto actor = caf::actor_cast<VolumesActor>(address)) caf::anon_send(actor, VolumeStep{std::move(act)});
  };
  thread.after = [self](std::int64_t wait_ns, std::function<void()> act) {
    self->delayed_send(self, std::chrono::nanoseconds{wait_ns}, VolumeStep{std::move(act)});
  };
  thread.now_ns = [self] { return std::chrono::nanoseconds{self->clock().now().time_since_epoch()}.count(); };
  self->state.volumes = std::make_unique<NodeVolumes>(args.node_id, *args.store, *args.world->clock, std::move(thread));
  if (args.on_shut_down) self->state.volumes->shut_down(args.on_shut_down);
  return {
      [self](const VolumeSessionOpened& opened) { self->state.volumes->set_session(opened.to_leader); },
      [self](const VolumeOrdersTold& told) { self->state.volumes->set_orders(*told.orders); },
      [](const VolumeStep& step) { step.act(); },
  };
}

}  // namespace

VolumeOrderTaker spawn_volumes(caf::actor_system& system, VolumesArgs args) {
  return system.spawn(keep_volumes, std::move(args));
}

}  // namespace skein
