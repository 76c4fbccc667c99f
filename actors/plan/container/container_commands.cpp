// The functions of ContainerLifecycle that turn a command into steps, and complete it.
#include <algorithm>
#include <csignal>
#include <utility>

#include "actors/plan/container/container_lifecycle.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kKillWaitMs = 10'000;                   // Docker's
constexpr std::int64_t kWaitMaxMs = std::int64_t{1000} << 32;  // 136 years; a deadline in nanoseconds must not overflow

}  // namespace

ContainerLifecycle::Operation ContainerLifecycle::plan(const Pending& pending) {
  Operation operation{pending};
  switch (pending.command.kind) {
    case Kind::prepare:
      if (facts_.processes != Processes::none) break;
      if (facts_.restart.waiting) count_restart();
      operation.steps = {{ContainerStep::Kind::prepare}};
      break;
    case Kind::start:
      plan_start(operation);
      break;
    case Kind::restart:
      is_running() && !pending.has_waited ? plan_stop(operation) : plan_start(operation);
      break;
    case Kind::stop:
      plan_stop(operation);
      break;
    case Kind::kill:
      plan_kill(operation);
      break;
    case Kind::pause:
    case Kind::unpause:
      if (!is_running())
        operation.outcome = not_running();
      else
        operation.steps = {
            {pending.command.kind == Kind::pause ? ContainerStep::Kind::pause : ContainerStep::Kind::unpause}};
      break;
    case Kind::remove:
    case Kind::prune:
      plan_remove(operation);
      break;
    default:  // a turn has no steps, and waits are not queued
      break;
  }
  return operation;
}

// During a start by its policy, the container is shown as restarting until it runs.
void ContainerLifecycle::plan_start(Operation& operation) {
  if (is_running() && facts_.paused) {
    operation.outcome = Refusal{Errc::conflict, "cannot start a paused container, try unpause instead"};
    return;
  }
  if (is_running()) {
    operation.outcome = ContainerOutcome{.is_unchanged = true};
    return;
  }
  if (operation.pending.number != 0) {
    cancel_restart(false);
    facts_.restart.count = 0;
  }
  if (facts_.processes == Processes::none) operation.steps.push_back({ContainerStep::Kind::prepare});
  operation.steps.push_back({ContainerStep::Kind::start});
}

void ContainerLifecycle::plan_stop(Operation& operation) {
  if (!is_up()) {
    operation.outcome = ContainerOutcome{.is_unchanged = true};
    return;
  }
  // A restart is not saved as a stop by the user, so the policy still applies if the daemon is killed during it.
  cancel_restart(operation.pending.command.kind == Kind::stop);
  if (!is_running()) return;
  const int signal = operation.pending.command.signal;
  emit(operation.pending, CommandEvent::Kind::kill, signal);
  operation.steps = {{.kind = ContainerStep::Kind::signal, .signal = signal}};
  operation.waits_for_end = true;
}

void ContainerLifecycle::plan_kill(Operation& operation) {
  const ContainerCommand& command = operation.pending.command;
  if (!is_running() && !(command.stops && is_up())) {
    operation.outcome = not_running();
    return;
  }
  if (command.stops) cancel_restart(true);
  if (!is_running()) return;
  emit(operation.pending, CommandEvent::Kind::kill, command.signal);
  operation.steps = {{.kind = ContainerStep::Kind::signal, .signal = command.signal}};
  operation.waits_for_end = command.signal == SIGKILL;
}

// A prepared container belongs to a `docker run` that has attached and starts it next, so a prune leaves it.
void ContainerLifecycle::plan_remove(Operation& operation) {
  const ContainerCommand& command = operation.pending.command;
  const bool is_claimed = command.kind == Kind::prune && facts_.processes == Processes::prepared;
  if ((is_up() && !command.force) || is_claimed) {
    const char* state = facts_.paused ? "paused" : is_running() ? "running" : is_up() ? "restarting" : "starting";
    operation.outcome = not_removable(facts_.policy.name, state);
    return;
  }
  if (facts_.policy.restart.is_set() && is_up()) cancel_restart(true);
  if (is_running() && !operation.pending.has_waited) {
    emit(operation.pending, CommandEvent::Kind::kill, SIGKILL);
    operation.steps = {{.kind = ContainerStep::Kind::signal, .signal = SIGKILL}};
    operation.waits_for_end = true;
    return;
  }
  operation.steps = {{.kind = ContainerStep::Kind::remove, .with_volumes = command.with_volumes}};
}

// A start by the policy is repeated without a limit: its network may belong to a swarm that is not available yet.
void ContainerLifecycle::start_failed(const ContainerStep& step, const StepResult& done, std::int64_t now) {
  Operation& operation = *operation_;
  operation.outcome = done.result.refusal();
  operation.steps = {{ContainerStep::Kind::finish}};
  facts_.processes = Processes::none;
  facts_.exit_code = done.exit_code;
  facts_.ran_ns = 0;
  if (step.kind == ContainerStep::Kind::start && !unfinished_end_) saved_restart_.waiting = false;
  if (operation.pending.command.kind == Kind::prepare) return;
  if (facts_.restart.waiting) schedule_restart(now);
  if (facts_.policy.auto_remove) operation.steps.push_back({.kind = ContainerStep::Kind::remove, .with_volumes = true});
}

void ContainerLifecycle::complete(Operation operation, std::int64_t now) {
  Pending& pending = operation.pending;
  const Kind kind = pending.command.kind;
  if (!operation.outcome) {
    const auto failure = kind == Kind::start ? Report::Kind::restart_failed : Report::Kind::removal_failed;
    if (pending.number == 0) effects_.emplace_back(Report{failure, operation.outcome.refusal().text});
  } else if (operation.waits_for_end) {
    const std::int64_t wait_ms = kind == Kind::stop || kind == Kind::restart ? pending.command.grace_ms : kKillWaitMs;
    pending.has_waited = true;
    pending.deadline = wait_ms < 0 ? 0 : now + std::min(wait_ms, kWaitMaxMs) * 1'000'000;
    ending_.push_back(pending);
    return;
  } else if (kind == Kind::turn) {
    has_turn_ = true;
  } else if (kind == Kind::restart) {
    emit(pending, CommandEvent::Kind::restart);
  } else if (kind == Kind::pause || kind == Kind::unpause) {
    emit(pending, kind == Kind::pause ? CommandEvent::Kind::pause : CommandEvent::Kind::unpause);
  }
  answer(pending.number, std::move(operation.outcome));
}

void ContainerLifecycle::answer(CommandNumber number, Result<ContainerOutcome> outcome) {
  if (number != 0) effects_.emplace_back(Answer{number, std::move(outcome)});
}

void ContainerLifecycle::emit(const Pending& pending, CommandEvent::Kind kind, int signal) {
  effects_.emplace_back(Event{pending.number, {kind, signal}});
}

Refusal ContainerLifecycle::not_running() const {
  if (facts_.restart.waiting)
    return {Errc::conflict, "Container " + facts_.id + " is restarting, wait until the container is running"};
  return {Errc::conflict, "container " + facts_.id + " is not running"};
}

}  // namespace skein::plan
