#include "tests/sim/containers/fake_machine.h"

#include <csignal>
#include <utility>

namespace skein::sim {

void FakeMachine::run(const std::string& key, const ContainerStep& step, std::function<void(StepResult)> done) {
  const auto found = containers.find(key);
  if (found == containers.end()) return violations.push_back(key + ": a step for a removed container");
  if (found->second.step) violations.push_back(key + ": two steps at a time");
  found->second.step = step;
  found->second.done = std::move(done);
  on_step(key, step);
}

void FakeMachine::check_health(const std::string&, const HealthConfig&, std::function<void(Result<int>)> done) {
  done(++health_checks % 3);
}

void FakeMachine::notice_exit(FakeContainer& container, Engine* engine) {
  if (!container.exited) return;
  LifecycleFacts& facts = container.facts;
  facts.exit_code = *std::exchange(container.exited, std::nullopt);
  facts.processes = Processes::none;
  facts.has_finished = container.has_unfinished_end = true;
  facts.restart.waiting = facts.has_started && facts.policy.restart.restarts(facts.restart, facts.exit_code);
  ++container.ends;
  if (engine != nullptr) engine->ended(facts.key, {facts.exit_code, 0, facts.restart.waiting});
}

StepResult FakeMachine::carry_out(FakeContainer& container, const ContainerStep& step, bool fails) {
  LifecycleFacts& facts = container.facts;
  const Refusal refused{Errc::fault, "refused"};
  switch (step.kind) {
    case ContainerStep::Kind::prepare:
      if (facts.processes != Processes::none) violations.push_back(facts.key + ": prepared twice");
      container.has_network = true;
      if (fails) return {refused, facts.exit_code = 128};
      facts.processes = Processes::prepared;
      facts.has_started = facts.has_finished = false;
      facts.exit_code = 0;
      return {};
    case ContainerStep::Kind::start:
      if (facts.processes == Processes::none && container.has_unfinished_end) return {};
      if (facts.processes != Processes::prepared || !container.has_network)
        violations.push_back(facts.key + ": started without being prepared");
      facts.restart.waiting = false;
      fails = fails || container.exited;
      facts.processes = fails ? Processes::none : Processes::running;
      (fails ? facts.has_finished : facts.has_started) = true;
      if (!fails) return ++container.starts, StepResult{};
      container.exited.reset();
      return {refused, facts.exit_code = 127};
    case ContainerStep::Kind::signal:
      if (facts.processes != Processes::running || container.exited) return {refused};
      if (step.signal == SIGKILL) container.exited = 137;
      if (step.signal == 0 && !container.ignores_stop_signal) container.exited = 0;
      return {};
    case ContainerStep::Kind::save_restart:
      facts.restart = step.restart;
      return {};
    case ContainerStep::Kind::finish:
      if (facts.processes != Processes::none)
        violations.push_back(facts.key + ": lost its network while it had processes");
      container.has_network = container.has_network && step.keeps_network;
      container.has_unfinished_end = false;
      return {};
    default:
      return {};
  }
}

void FakeMachine::complete_step(const std::string& key, bool fails) {
  FakeContainer& container = containers.at(key);
  if (!container.step || container.hangs) return;
  const ContainerStep step = *std::exchange(container.step, std::nullopt);
  const auto done = std::move(container.done);
  const StepResult result = carry_out(container, step, fails);
  if (step.kind == ContainerStep::Kind::remove) containers.erase(key);
  done(result);
}

}  // namespace skein::sim
