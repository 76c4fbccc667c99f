#include "actors/agent/mesh_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/base/crash_loudly.h"
#include "actors/plan/network/network_fold.h"
#include "events/views/copy_on_write.h"

namespace skein {
namespace {

// Somebody who waits for the kernel to be true to a generation.
struct WaitingSandbox {
  std::uint64_t generation = 0;
  TaskId task;
  SandboxUser user;
  bool for_sandbox = false;
  int attempts = 0;
};

struct MeshState {
  static inline const char* name = "mesh";
  MeshArgs args;
  std::map<TaskId, WantedSandbox> wanted;
  std::shared_ptr<NetworkState> networks;                      // null: nothing heard yet
  std::vector<std::shared_ptr<const NetworkChanges>> changes;  // not folded yet
  std::uint64_t true_to = 0;                                   // index of the log that on_true_to has heard
  std::uint64_t generation = 0;
  std::vector<WaitingSandbox> waiting;
  std::vector<std::string> problems;  // said already
  bool apply_queued = false;
  std::uint64_t timer = 0;  // generation of the one live timer
};

using MeshSelf = MeshActor::stateful_pointer<MeshState>;

void want(MeshSelf self) {
  ++self->state.generation;
  if (self->state.apply_queued) return;
  self->state.apply_queued = true;
  self->send(self, MeshApply{});  // behind what is in the mailbox already: one apply for all of it
}

void attach(MeshSelf self, const MeshAttach& message) {
  MeshState& state = self->state;
  const auto [wanted, fresh] = state.wanted.try_emplace(message.sandbox.task, message.sandbox);
  if (!fresh) {
    const bool serving = wanted->second.serving;
    wanted->second = message.sandbox;
    wanted->second.serving = serving;
  }
  want(self);
  state.waiting.push_back({state.generation, message.sandbox.task, message.user, true});
}

void serve(MeshSelf self, const MeshServe& message) {
  MeshState& state = self->state;
  const auto wanted = state.wanted.find(message.task);
  if (wanted != state.wanted.end() && wanted->second.serving != message.serving) {
    wanted->second.serving = message.serving;
    want(self);
    if (message.user) state.waiting.push_back({state.generation, message.task, message.user, false});
  } else if (message.user) {
    self->send(message.user, SandboxQuiet{});
  }
}

// False: its networks are not there yet, and there is still time.
bool answer(MeshSelf self, WaitingSandbox& waiting, const Result<NetworkSeen>& seen) {
  if (!waiting.for_sandbox) {
    self->send(waiting.user, SandboxQuiet{});
    return true;
  }
  if (!seen) {
    self->send(waiting.user, SandboxReady{seen.refusal()});
    return true;
  }
  const auto sandbox = std::find_if(seen->sandboxes.begin(), seen->sandboxes.end(),
                                    [&](const SandboxSeen& s) { return s.task == waiting.task; });
  const bool made = sandbox != seen->sandboxes.end();
  if (made && !sandbox->refused.empty()) {
    self->send(waiting.user, SandboxReady{Refusal{Errc::fault, sandbox->refused}});
    return true;
  }
  if (made && sandbox->missing.empty()) {
    self->send(waiting.user, SandboxReady{*sandbox});
    return true;
  }
  if (made && ++waiting.attempts < kMeshPatience / kMeshRetry) return false;
  std::string why = made ? "not attached to network " + sandbox->missing.front() : "cannot create the network sandbox";
  for (const std::string& problem : seen->problems) why += "; " + problem;
  self->send(waiting.user, SandboxReady{Refusal{Errc::fault, why}});
  return true;
}

void tell_problems(MeshSelf self, const std::vector<std::string>& problems) {
  if (problems == self->state.problems) return;
  for (const std::string& problem : problems) spdlog::warn("mesh: {}", problem);
  self->state.problems = problems;
}

// The index can decrease: a restored backup or a forced new cluster may have a shorter log.
void tell_index(MeshSelf self, const Result<NetworkSeen>& seen) {
  MeshState& state = self->state;
  if (!seen || seen->index == state.true_to) return;
  state.true_to = seen->index;
  if (state.args.on_true_to) state.args.on_true_to(seen->index);
}

// A part of the whole would look as if the rest were gone: nothing is taken in before the last one is there.
void take_changes(MeshState& state) {
  if (state.changes.empty() || state.changes.back()->more()) return;
  if (!state.networks) state.networks = std::make_shared<NetworkState>();
  NetworkState& networks = copy_on_write(state.networks);
  for (const auto& changes : std::exchange(state.changes, {})) {
    if (changes->complete()) state.true_to = 0;  // a new session, whose leader has no confirmation yet
    plan::take_changes(networks, *changes);
  }
  if (state.args.on_state) state.args.on_state(state.networks);
}

void apply(MeshSelf self) {
  MeshState& state = self->state;
  state.apply_queued = false;
  take_changes(state);
  WantedNetwork wanted;
  wanted.generation = state.generation;
  for (const auto& [task, sandbox] : state.wanted) wanted.sandboxes.push_back(sandbox);
  wanted.state = state.networks;
  wanted.node_id = state.args.node_id;
  const Result<NetworkSeen> seen = state.args.plane->apply(wanted);
  tell_problems(self, seen ? seen->problems : std::vector<std::string>{seen.refusal().text});
  tell_index(self, seen);
  std::erase_if(state.waiting, [&](WaitingSandbox& one) { return answer(self, one, seen); });
  const bool all_well = state.problems.empty() && state.waiting.empty();
  const std::chrono::milliseconds look_again = all_well ? kMeshSweep : kMeshRetry;
  self->delayed_send(self, look_again, MeshApply{++state.timer});
}

void hear_of_networks(MeshSelf self, const NetworkChangesFor& message) {
  self->state.changes.push_back(message.changes);
  if (!message.changes->more()) want(self);
}

void on_apply(MeshSelf self, const MeshApply& message) {
  MeshState& state = self->state;
  if (message.timer != 0 && (message.timer != state.timer || state.apply_queued)) return;
  apply(self);
}

MeshActor::behavior_type mesh(MeshSelf self, const MeshArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  for (const WantedSandbox& found : args.found) self->state.wanted[found.task] = found;
  self->state.apply_queued = true;
  self->send(self, MeshApply{});
  return {
      [self](const MeshAttach& message) { attach(self, message); },
      [self](const MeshServe& message) { serve(self, message); },
      [self](const MeshDetach& message) {
        std::erase_if(self->state.waiting, [&](const WaitingSandbox& one) { return one.task == message.task; });
        if (self->state.wanted.erase(message.task) > 0) want(self);
      },
      [self](const NetworkChangesFor& message) { hear_of_networks(self, message); },
      [self](const MeshApply& message) { on_apply(self, message); },
  };
}

}  // namespace

MeshActor spawn_mesh(caf::actor_system& system, MeshArgs args) {
  return args.detached ? system.spawn<caf::detached>(mesh, std::move(args)) : system.spawn(mesh, std::move(args));
}

}  // namespace skein
