#include "actors/agent/runner_actor.h"

#include <algorithm>
#include <caf/local_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/base/crash_loudly.h"
#include "actors/plan/network/task_sandbox.h"
#include "actors/plan/service/task_files.h"
#include "actors/plan/service/task_progress.h"
#include "events/domain/network.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kExitAfterStop{2};  // at most; the exit passes the agent

struct RunnerState {
  static inline const char* name = "runner";
  RunnerArgs args;
  std::int64_t clock_offset_ns = 0;
  std::optional<plan::TaskProgress> progress;
  SandboxSeen sandbox;
  std::shared_ptr<const TaskFailureDescribed> failure;  // as seen at its container's end
  std::shared_ptr<const ExactImage> image;              // of its container
  std::uint64_t generation = 0;
  bool is_unhealthy = false, has_exited = false;
  std::optional<ContainerAnswer> early_stop;  // the answer has overtaken the exit, which says what the check printed
};

using RunnerSelf = RunnerActor::stateful_pointer<RunnerState>;

Executor::Done answer(RunnerSelf self, ContainerAnswer::Kind kind) {
  return [me = RunnerActor{self}, kind](Result<ContainerInfo> info) {
    caf::anon_send(me, ContainerAnswer{kind, std::move(info)});
  };
}

bool is_on_host_network(const AssignedTask& task) {
  return std::any_of(task.networks().begin(), task.networks().end(),
                     [](const TaskNetwork& network) { return network.network_id() == network::kHost; });
}

void attach(RunnerSelf self) {
  const AssignedTask& task = *self->state.progress->task();
  if (is_on_host_network(task)) return self->send(self, SandboxReady{});  // the node's own namespace
  self->send(self->state.args.mesh, MeshAttach{plan::task_sandbox(task), SandboxUser{self}});
}

void prepare(RunnerSelf self) {
  const RunnerState& state = self->state;
  Result<std::vector<TaskFile>> files = plan::task_files(*state.progress->task());
  if (!files) return self->send(self, ContainerAnswer{ContainerAnswer::Kind::prepared, files.refusal()});
  PrepareRequest request;
  request.task = state.progress->task();
  if (!state.sandbox.chosen.empty() || !state.sandbox.host_ports.empty()) {
    auto addressed = std::make_shared<AssignedTask>(*request.task);
    plan::set_chosen_addresses(state.sandbox.chosen, *addressed);
    plan::set_chosen_ports(state.sandbox.host_ports, *addressed);
    request.task = std::move(addressed);
  }
  request.netns_path = state.sandbox.netns_path;
  request.address = state.sandbox.address;
  request.files = *std::move(files);
  request.registry_auth = request.task->registry_auth();
  state.args.executor->prepare(std::move(request), answer(self, ContainerAnswer::Kind::prepared));
}

void check_health(RunnerSelf self) {
  constexpr std::int64_t kMs = 1'000'000;
  const RunnerState& state = self->state;
  const HealthConfig& check = state.progress->health_check();
  state.args.executor->exec_health(
      TaskId{state.progress->task()->id()}, plan::health_command(check),
      std::max<std::int64_t>(1, check.timeout_ns() / kMs),
      [me = RunnerActor{self}](Result<int> code) { caf::anon_send(me, HealthAnswer{std::move(code)}); });
}

void carry_out(RunnerSelf self, plan::Effect effect) {
  const RunnerState& state = self->state;
  const TaskId task{state.progress->task()->id()};
  switch (effect) {
    case plan::Effect::attach:
      return attach(self);
    case plan::Effect::prepare:
      return prepare(self);
    case plan::Effect::start:
      return state.args.executor->start(task, answer(self, ContainerAnswer::Kind::started));
    case plan::Effect::serve:
      return self->send(state.args.mesh, MeshServe{task, true, {}});
    case plan::Effect::unserve:
      return self->send(state.args.mesh, MeshServe{task, false, SandboxUser{self}});
    case plan::Effect::stop:
      return state.args.executor->stop(task, answer(self, ContainerAnswer::Kind::stopped));
    case plan::Effect::cancel:
      return state.args.executor->stop(task, [](const Result<ContainerInfo>&) {});
    case plan::Effect::remove:
      return state.args.executor->remove(task, answer(self, ContainerAnswer::Kind::removed));
    case plan::Effect::detach:
      return self->send(state.args.mesh, MeshDetach{task});
    case plan::Effect::check:
      return check_health(self);
  }
}

// The wall clock at the runner's start, continued by the monotonic clock: health checks keep their intervals.
std::int64_t now(RunnerSelf self) { return self->state.clock_offset_ns + self->state.args.world->clock->steady_ns(); }

// `ended_at`: when the container failed, if no daemon ran then. It is compared with an update's monitor time.
void resume(RunnerSelf self, WallTime ended_at = {}) {
  RunnerState& state = self->state;
  plan::ProgressOutput out = state.progress->take_output();
  const std::string& id = state.progress->task()->id();
  for (TaskStatus& status : out.reports)
    status.set_at_ns(ended_at.ns != 0 ? ended_at.ns : state.args.world->clock->now().ns);
  if (!out.reports.empty())
    self->send(state.args.parent, RunnerReport{id, std::move(out.reports), state.failure, state.image});
  if (out.health) state.is_unhealthy = out.health->health == Health::unhealthy;
  if (out.health) state.args.executor->set_health(TaskId{id}, out.health->health, out.health->failing);
  for (const plan::Effect effect : out.effects) carry_out(self, effect);
  if (out.look_again_at_ns != 0) {
    const std::int64_t wait = std::max<std::int64_t>(0, out.look_again_at_ns - now(self));
    self->delayed_send(self, std::chrono::nanoseconds{wait}, RunnerTick{++state.generation});
  }
  if (state.progress->gone()) {
    self->send(state.args.parent, RunnerGone{id});
    self->quit();
  }
}

void on_answer(RunnerSelf self, const ContainerAnswer& answer) {
  plan::TaskProgress& progress = *self->state.progress;
  switch (answer.kind) {
    case ContainerAnswer::Kind::prepared:
      if (answer.info) self->state.image = answer.info->image;
      progress.prepared(answer.info, now(self));
      break;
    case ContainerAnswer::Kind::started:
      progress.started(answer.info, now(self));
      break;
    case ContainerAnswer::Kind::stopped:
      if (self->state.is_unhealthy && !self->state.has_exited && !self->state.early_stop) {
        self->state.early_stop = answer;
        return self->delayed_send(self, kExitAfterStop, answer);
      }
      progress.stopped(answer.info, now(self));
      break;
    case ContainerAnswer::Kind::removed:
      progress.removed(now(self));
      break;
  }
  resume(self);
}

void on_sandbox(RunnerSelf self, const SandboxReady& ready) {
  if (ready.sandbox) {
    self->state.sandbox = *ready.sandbox;
    self->state.progress->attached(ready.sandbox->host_ports, now(self));
  } else {
    self->state.progress->attached(ready.sandbox.refusal(), now(self));
  }
  resume(self);
}

RunnerActor::behavior_type runner(RunnerSelf self, const RunnerArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  if (args.found) self->state.failure = args.found->failure;
  if (args.found) self->state.image = args.found->info.image;
  self->state.clock_offset_ns = args.world->clock->now().ns - args.world->clock->steady_ns();
  self->state.progress.emplace(args.task, args.found, now(self));
  resume(self, args.found && !args.found->running ? args.found->failed_at : WallTime{});
  return {
      [self](const RunnerAssigned& assigned) {
        self->state.progress->assigned(assigned.task, now(self));
        resume(self);
      },
      [self](RunnerDismissed) {
        self->state.progress->dismissed(now(self));
        resume(self);
      },
      [self](RunnerTick tick) {
        if (tick.generation != self->state.generation) return;
        self->state.progress->tick(now(self));
        resume(self);
      },
      [self](const ContainerAnswer& answer) { on_answer(self, answer); },
      [self](const HealthAnswer& answer) {
        self->state.progress->checked(answer.exit_code, now(self));
        resume(self);
      },
      [self](const ContainerExited& exited) {
        self->state.failure = exited.exit.failure;
        self->state.has_exited = true;
        self->state.progress->exited(exited.exit, now(self));
        self->state.early_stop ? on_answer(self, *self->state.early_stop) : resume(self);
      },
      [self](const SandboxReady& ready) { on_sandbox(self, ready); },
      [self](SandboxQuiet) {
        self->state.progress->unserved(now(self));
        resume(self);
      },
  };
}

}  // namespace

RunnerActor spawn_runner(caf::local_actor& parent, RunnerArgs args) { return parent.spawn(runner, std::move(args)); }

}  // namespace skein
