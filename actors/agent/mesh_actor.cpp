#include "actors/agent/mesh_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <optional>
#include <set>
#include <utility>

#include "actors/base/crash_loudly.h"
#include "actors/plan/network/swarm_networks.h"

namespace skein {
namespace {

constexpr std::size_t kSandboxGroupMin = 8;
constexpr int kRetryPauseFactor = 30;  // times the duration of an apply: a lasting problem takes 3 % of a core

// Somebody who waits for the kernel to be true to a generation.
struct WaitingSandbox {
  std::uint64_t generation = 0;
  TaskId task;
  SandboxUser user;
  bool for_sandbox = false;
  std::optional<caf::actor_clock::time_point> deadline = {};  // set by the first apply that lacks a network
  std::function<void(Result<SandboxSeen>)> done = {};         // of a standalone container, in place of `user`
};

struct MeshState {
  static inline const char* name = "mesh";
  MeshArgs args;
  std::map<TaskId, WantedSandbox> wanted;
  std::set<TaskId> standalone;  // those of `wanted` that are not tasks
  std::vector<std::function<void(Result<void>)>> syncs;
  std::shared_ptr<const SwarmNetworks> networks;  // null: not heard yet
  SwarmNetworks::Changes changes;                 // not folded yet
  std::uint64_t true_to = 0;                      // index of the log that on_true_to has heard
  std::set<std::string> dead_paths;
  std::uint64_t generation = 0;
  std::vector<WaitingSandbox> waiting;
  std::vector<std::string> problems;        // said already
  std::chrono::milliseconds apply_time{0};  // of the last one
  bool apply_queued = false;
  std::size_t unapplied = 0;  // sandboxes of tasks that are new since the last apply
  std::uint64_t timer = 0;    // generation of the one live timer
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
  if (fresh) {
    ++state.unapplied;
  } else {
    const bool serving = wanted->second.serving;
    wanted->second = message.sandbox;
    wanted->second.serving = serving;
  }
  want(self);
  state.waiting.push_back({state.generation, message.sandbox.task, message.user, true});
}

void attach_standalone(MeshSelf self, const MeshAttachStandalone& message) {
  MeshState& state = self->state;
  state.wanted[message.sandbox.task] = message.sandbox;
  state.standalone.insert(message.sandbox.task);
  want(self);
  state.waiting.push_back({state.generation, message.sandbox.task, {}, true, {}, message.done});
}

void detach(MeshSelf self, const MeshDetach& message) {
  MeshState& state = self->state;
  std::erase_if(state.waiting, [&](const WaitingSandbox& one) { return one.task == message.task; });
  state.standalone.erase(message.task);
  if (state.wanted.erase(message.task) > 0) want(self);
}

void wait_for_kernel(MeshSelf self, const MeshSync& message) {
  if (message.applies) want(self);
  if (self->state.apply_queued)
    self->state.syncs.push_back(message.done);
  else
    message.done({});
}

void tell_of_nodes(const MeshState& state, const std::shared_ptr<const SwarmNetworks>& networks) {
  if (networks && state.args.on_nodes) state.args.on_nodes(state.args.node_id, networks);
}

// An empty state removes the networks of the swarm; a null one leaves them until the leader is heard.
void change_swarm(MeshSelf self, const MeshSwarm& message) {
  MeshState& state = self->state;
  std::erase_if(state.wanted, [&](const auto& each) { return !state.standalone.contains(each.first); });
  std::erase_if(state.waiting, [](const WaitingSandbox& one) { return !one.done; });
  for (const WantedSandbox& found : message.found) state.wanted[found.task] = found;
  state.args.is_in_swarm = !message.node_id.empty();
  state.args.node_id = message.node_id;
  state.args.on_true_to = message.on_true_to;
  state.networks = state.args.is_in_swarm ? nullptr : std::make_shared<const SwarmNetworks>();
  state.changes.clear();
  state.true_to = 0;
  if (state.args.on_state) state.args.on_state(nullptr);
  tell_of_nodes(state, state.networks);
  want(self);
}

void send_sandbox(MeshSelf self, const WaitingSandbox& waiting, Result<SandboxSeen> sandbox) {
  if (waiting.done)
    waiting.done(std::move(sandbox));
  else
    self->send(waiting.user, SandboxReady{std::move(sandbox)});
}

// Only then do rules or names depend on whether it serves.
bool is_reachable(const WantedSandbox& sandbox) { return !sandbox.ports.empty() || !sandbox.networks.empty(); }

void serve(MeshSelf self, const MeshServe& message) {
  MeshState& state = self->state;
  const auto wanted = state.wanted.find(message.task);
  const bool changes =
      wanted != state.wanted.end() && std::exchange(wanted->second.serving, message.serving) != message.serving;
  if (changes && is_reachable(wanted->second)) {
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
    send_sandbox(self, waiting, seen.refusal());
    return true;
  }
  const auto sandbox = std::find_if(seen->sandboxes.begin(), seen->sandboxes.end(),
                                    [&](const SandboxSeen& s) { return s.task == waiting.task; });
  const bool made = sandbox != seen->sandboxes.end();
  if (made && !sandbox->refused.empty()) {
    send_sandbox(self, waiting, Refusal{Errc::fault, sandbox->refused});
    return true;
  }
  // Outside a swarm, and on a locked manager, no leader will send the missing networks; the container starts without.
  if (made && (sandbox->missing.empty() || !self->state.args.is_in_swarm)) {
    send_sandbox(self, waiting, *sandbox);
    return true;
  }
  if (!waiting.deadline) waiting.deadline = self->clock().now() + kMeshPatience - kMeshRetry;
  if (made && self->clock().now() < *waiting.deadline) return false;
  std::string why = made ? "not attached to network " + sandbox->missing.front() : "cannot create the network sandbox";
  for (const std::string& problem : seen->problems) why += "; " + problem;
  send_sandbox(self, waiting, Refusal{Errc::fault, why});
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
  // A new session, whose leader has no confirmation yet.
  if (std::ranges::any_of(state.changes, &NetworkChanges::complete)) state.true_to = 0;
  if (!state.networks) state.networks = std::make_shared<const SwarmNetworks>();
  state.networks = std::make_shared<const SwarmNetworks>(state.networks->with(std::exchange(state.changes, {})));
  if (state.args.on_state) state.args.on_state(state.networks);
  tell_of_nodes(state, state.networks);
}

void apply(MeshSelf self) {
  MeshState& state = self->state;
  state.unapplied = 0;
  take_changes(state);
  WantedNetwork wanted;
  wanted.generation = state.generation;
  for (const auto& [task, sandbox] : state.wanted) wanted.sandboxes.push_back(sandbox);
  wanted.state = state.networks;
  wanted.node_id = state.args.node_id;
  wanted.dead_paths = state.dead_paths;
  const auto began = self->clock().now();
  const Result<NetworkSeen> seen = state.args.plane->apply(wanted);
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(self->clock().now() - began);
  const auto retry_time = std::min(took, std::exchange(state.apply_time, took));  // ignores a single slow apply
  const bool is_lasting = seen && seen->problems == state.problems;
  tell_problems(self, seen ? seen->problems : std::vector<std::string>{seen.refusal().text});
  tell_index(self, seen);
  if (seen && !state.networks) tell_of_nodes(state, seen->state);
  std::erase_if(state.waiting, [&](WaitingSandbox& one) { return answer(self, one, seen); });
  for (const auto& done : std::exchange(state.syncs, {})) done(seen ? Result<void>{} : seen.refusal());
  const bool all_well = state.problems.empty() && state.waiting.empty();
  ++state.timer;
  if (all_well && !state.args.is_in_swarm) return;
  std::chrono::milliseconds look_again = all_well ? kMeshSweep : kMeshRetry;
  if (is_lasting && state.waiting.empty())
    look_again = std::clamp<std::chrono::milliseconds>(retry_time * kRetryPauseFactor, look_again, kMeshSweep);
  self->delayed_send(self, look_again, MeshApply{state.timer});
}

void hear_of_networks(MeshSelf self, const NetworkChangesFor& message) {
  self->state.changes.push_back(message.changes);
  if (!message.changes->more()) want(self);
}

void on_apply(MeshSelf self, const MeshApply& message) {
  MeshState& state = self->state;
  if (message.timer != 0 && (message.timer != state.timer || state.apply_queued)) return;
  state.apply_queued = false;
  apply(self);
}

// Sandboxes are made by one thread. The other cores can start the containers of the first ones meanwhile. Each group is
// as large as all before it, because an apply also costs time for each sandbox that exists.
void on_attach(MeshSelf self, const MeshAttach& message) {
  attach(self, message);
  const MeshState& state = self->state;
  if (state.unapplied >= kSandboxGroupMin && state.unapplied * 2 >= state.wanted.size()) apply(self);
}

MeshActor::behavior_type mesh(MeshSelf self, const MeshArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  for (const WantedSandbox& found : args.found) self->state.wanted[found.task] = found;
  for (const WantedSandbox& found : args.standalone) {
    self->state.wanted[found.task] = found;
    self->state.standalone.insert(found.task);
  }
  self->state.args.found = self->state.args.standalone = {};
  self->state.apply_queued = args.is_in_swarm;
  if (args.is_in_swarm) self->send(self, MeshApply{});
  return {
      [self](const MeshAttach& message) { on_attach(self, message); },
      [self](const MeshServe& message) { serve(self, message); },
      [self](const MeshDetach& message) { detach(self, message); },
      [self](const NetworkChangesFor& message) { hear_of_networks(self, message); },
      [self](const MeshApply& message) { on_apply(self, message); },
      [self](const MeshAttachStandalone& message) { attach_standalone(self, message); },
      [self](const MeshSync& message) { wait_for_kernel(self, message); },
      [self](const MeshSwarm& message) { change_swarm(self, message); },
      [self](const MeshDeadPaths& message) {
        self->state.dead_paths = message.node_ids;
        want(self);
      },
  };
}

}  // namespace

MeshActor spawn_mesh(caf::actor_system& system, MeshArgs args) {
  if (!args.detached) return system.spawn(mesh, std::move(args));
  return system.spawn<caf::detached + caf::hidden>(mesh, std::move(args));  // NodeSystem does not wait for its end
}

}  // namespace skein
