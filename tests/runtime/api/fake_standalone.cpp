// The made-up containers of `docker run`, of world.h.
#include <deque>

#include "actors/plan/container/container_lifecycle.h"
#include "tests/runtime/api/world.h"

namespace skein {

Result<std::string> FakeStandalone::create(StandaloneSpec spec) {
  created.push_back(spec);
  ContainerRecord made;
  made.id = std::string(63, '0') + std::to_string(containers_.containers.size() % 10);
  made.task_id = spec.common.id();
  made.image = spec.common.spec().container().image();
  set_spec(made, std::move(spec));
  containers_.come(made, {});
  return made.id;
}

void FakeStandalone::carry_out(const ContainerRecord& container, const ContainerCommand& command,
                               const ContainerStep& step) {
  const auto found = std::ranges::find(containers_.containers, container.id, &ContainerRecord::id);
  using Kind = ContainerStep::Kind;
  if (step.kind == Kind::start) found->running = true;
  if (step.kind == Kind::pause || step.kind == Kind::unpause) (void)live_.pause(container.id, step.kind == Kind::pause);
  if (step.kind == Kind::signal && command.grace_ms != 0)
    (void)live_.stop(container.id, {step.signal, command.grace_ms});
  if (step.kind == Kind::signal && command.grace_ms == 0) (void)live_.signal(container.id, step.signal);
  if (step.kind != Kind::remove) return;
  if (step.with_volumes) volumes_removed_of += container.name + "\n";
  containers_.containers.erase(found);
}

// A real lifecycle runs each command to its end at once. A wait for an exit ends with the exit code 3.
std::shared_ptr<void> FakeStandalone::submit(const ContainerRecord& container, const ContainerCommand& command,
                                             CommandCallbacks callbacks) {
  using Lifecycle = plan::ContainerLifecycle;
  const bool was_running = containers_.find(container.id)->running;
  if (command.is_wait() && (was_running || command.kind != ContainerCommand::Kind::wait_stopped)) {
    callbacks.done(ContainerOutcome{.exit_code = 3});
    return nullptr;
  }
  Lifecycle lifecycle{
      {container.task_id, container.id, {container.name}, was_running ? Processes::running : Processes::none}, false};
  std::deque<Lifecycle::Effect> effects;
  const auto add = [&](const Lifecycle::Effects& more) { effects.insert(effects.end(), more.begin(), more.end()); };
  for (add(lifecycle.submit(1, command, 1)); !effects.empty(); effects.pop_front()) {
    const Lifecycle::Effect& effect = effects.front();
    if (const auto* answer = std::get_if<Lifecycle::Answer>(&effect)) callbacks.done(answer->outcome);
    if (const auto* event = std::get_if<Lifecycle::Event>(&effect); event != nullptr && callbacks.event)
      callbacks.event(event->event);
    const auto* step = std::get_if<ContainerStep>(&effect);
    if (step == nullptr) continue;
    carry_out(container, command, *step);
    add(lifecycle.step_done({}, 1));
    if (step->kind == ContainerStep::Kind::signal) add(lifecycle.ended({}, 1));
  }
  return nullptr;
}

Result<void> FakeStandalone::update(const ContainerTurn& container, StandaloneSpec spec) {
  set_spec(*std::ranges::find(containers_.containers, container.id, &ContainerRecord::id), std::move(spec));
  return {};
}

Result<void> FakeStandalone::rename(const ContainerRecord& container, const std::string& name) {
  StandaloneSpec spec = *container.standalone;
  spec.name = name;
  return update({container, {}}, std::move(spec));
}

}  // namespace skein
