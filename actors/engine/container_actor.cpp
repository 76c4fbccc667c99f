#include "actors/engine/container_actor.h"

#include <spdlog/spdlog.h>

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <utility>

#include "actors/base/crash_loudly.h"
#include "actors/plan/container/container_lifecycle.h"

namespace skein {
namespace {

using Lifecycle = plan::ContainerLifecycle;

struct ContainerState {
  static inline const char* name = "container";
  std::unique_ptr<Lifecycle> lifecycle;
  ContainerDriver* driver = nullptr;
  EngineActor engine;  // null once it has been told that the container is gone
  std::map<CommandNumber, CommandCallbacks> commands;
  std::int64_t tick_at_ns = 0;  // of the earliest timer that is set; 0: none
};

using ContainerSelf = ContainerActor::stateful_pointer<ContainerState>;

std::int64_t steady_ns(ContainerSelf self) {
  return std::chrono::nanoseconds{self->clock().now().time_since_epoch()}.count() + 1;  // a test's clock begins at 0
}

class EffectRunner {
 public:
  explicit EffectRunner(ContainerSelf self) : self_{self}, state_{self->state}, facts_{state_.lifecycle->facts()} {}

  void operator()(const ContainerStep& step) const {
    state_.driver->run(facts_.key, step, [engine = state_.engine, key = facts_.key](StepResult result) {
      caf::anon_send(engine, ForContainer{key, std::move(result)});
    });
  }
  void operator()(const Lifecycle::Answer& answer) const {
    state_.commands.extract(answer.number).mapped().done(answer.outcome);
  }
  void operator()(const Lifecycle::Event& event) const {
    const auto command = state_.commands.find(event.number);
    if (command != state_.commands.end() && command->second.event) command->second.event(event.event);
  }
  void operator()(const Lifecycle::CheckHealth& check) const {
    const auto answer = [me = caf::actor_cast<ContainerActor>(self_), run = check.run](Result<int> exit_code) {
      caf::anon_send(me, HealthChecked{run, std::move(exit_code)});
    };
    state_.driver->check_health(facts_.key, check.check, answer);
  }
  void operator()(const Lifecycle::ShowHealth& shown) const {
    state_.driver->show_health(facts_.key, shown.health, shown.failing);
  }
  void operator()(const Lifecycle::Report& report) const {
    const std::string& name = facts_.policy.name;
    if (report.kind == Lifecycle::Report::Kind::killed_after_grace)
      spdlog::info("containers: container did not stop in time, killed it container={}", name);
    else if (report.kind == Lifecycle::Report::Kind::restart_failed)
      spdlog::warn("containers: cannot restart container container={:?} error={:?}", name, report.error);
    else
      spdlog::warn("containers: cannot remove container container={:?} error={:?}", name, report.error);
  }

 private:
  ContainerSelf self_;
  ContainerState& state_;
  const LifecycleFacts& facts_;
};

void run_effects(ContainerSelf self, const Lifecycle::Effects& effects) {
  ContainerState& state = self->state;
  for (const Lifecycle::Effect& effect : effects) std::visit(EffectRunner{self}, effect);
  if (state.lifecycle->is_gone() && state.engine)
    self->send(std::exchange(state.engine, nullptr), ContainerGone{state.lifecycle->facts().key});
  const std::int64_t due = state.lifecycle->next_tick();
  if (due == 0 || (state.tick_at_ns != 0 && state.tick_at_ns <= due)) return;
  state.tick_at_ns = due;
  self->delayed_send(self, std::chrono::nanoseconds{std::max<std::int64_t>(0, due - steady_ns(self))},
                     ContainerTick{due});
}

Lifecycle::Effects take_input(ContainerSelf self, const ForContainer& message) {
  Lifecycle& lifecycle = *self->state.lifecycle;
  const std::int64_t now = steady_ns(self);
  if (const auto* submit = std::get_if<SubmitToContainer>(&message.input)) {
    self->state.commands[submit->number] = submit->callbacks;
    return lifecycle.submit(submit->number, submit->command, now);
  }
  if (const auto* wait = std::get_if<CancelWait>(&message.input)) return lifecycle.cancel(wait->number);
  if (const auto* turn = std::get_if<EndTurn>(&message.input)) return lifecycle.end_turn(turn->policy, now);
  if (const auto* end = std::get_if<ContainerEnd>(&message.input)) return lifecycle.ended(*end, now);
  return lifecycle.step_done(std::get<StepResult>(message.input), now);
}

ContainerActor::behavior_type container_behavior(ContainerSelf self, const AddContainer& container,
                                                 const EngineActor& engine) {
  crash_loudly(self);
  ContainerState& state = self->state;
  state.lifecycle = std::make_unique<Lifecycle>(container.facts, container.is_new);
  state.driver = container.driver;
  state.engine = engine;
  if (!container.is_new) run_effects(self, state.lifecycle->recover(steady_ns(self)));
  return {
      [self](const ForContainer& message) { run_effects(self, take_input(self, message)); },
      [self](const CloseContainers&) {  // the engine sends nothing after it
        for (const auto& [number, callbacks] : std::exchange(self->state.commands, {}))
          callbacks.done(engine_is_closed());
        self->quit();
      },
      [self](const HealthChecked& checked) {
        run_effects(self, self->state.lifecycle->health_checked(checked.run, checked.exit_code, steady_ns(self)));
      },
      [self](const ContainerTick& tick) {
        if (tick.at_ns != self->state.tick_at_ns) return;
        self->state.tick_at_ns = 0;
        run_effects(self, self->state.lifecycle->tick(steady_ns(self)));
      },
  };
}

}  // namespace

ContainerActor spawn_container(caf::actor_system& system, const AddContainer& container, const EngineActor& engine) {
  return system.spawn<caf::hidden>(container_behavior, container, engine);
}

}  // namespace skein
