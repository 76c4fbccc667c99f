#include "actors/plan/container/container_lifecycle.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include "actors/plan/container/restart_policy.h"

namespace skein::plan {

ContainerLifecycle::ContainerLifecycle(LifecycleFacts facts, bool is_new)
    : facts_{std::move(facts)}, saved_restart_{facts_.restart}, has_turn_{is_new} {}

ContainerLifecycle::Effects ContainerLifecycle::recover(std::int64_t now) {
  facts_.restart.waiting = restarts_with_daemon(facts_);
  if (facts_.is_set_aside) return advance(now);
  if (facts_.restart.waiting) {
    facts_.restart.stopped_by_hand = false;
    starts_with_daemon_ = true;
    schedule_restart(now);
  }
  if (is_running())
    watch_health(now);
  else if (facts_.has_started && facts_.policy.health_check)
    effects_.emplace_back(ShowHealth{Health::unhealthy, 0});
  if (facts_.policy.auto_remove && facts_.has_finished && facts_.processes == Processes::none)
    queue_.push_back({0, {.kind = Kind::remove, .with_volumes = true}});
  return advance(now);
}

ContainerLifecycle::Effects ContainerLifecycle::submit(CommandNumber number, const ContainerCommand& command,
                                                       std::int64_t now) {
  if (command.kind == Kind::wait_exit && unfinished_end_)
    waits_after_end_.insert(number);
  else if (command.is_wait())
    waits_[number] = command.kind;
  else if (command.kind == Kind::prune && step_ && step_->kind == ContainerStep::Kind::prepare)  // which may hang
    answer(number, not_removable(facts_.policy.name, "starting"));
  else
    queue_.push_back({number, command});
  return advance(now);
}

ContainerLifecycle::Effects ContainerLifecycle::cancel(CommandNumber number) {
  if (waits_.erase(number) + waits_after_end_.erase(number) > 0)
    answer(number, Refusal{Errc::unavailable, "the wait was cancelled"});
  return std::exchange(effects_, {});
}

ContainerLifecycle::Effects ContainerLifecycle::end_turn(std::optional<ContainerPolicy> policy, std::int64_t now) {
  CHECK(has_turn_, "a turn ends that was not given");
  has_turn_ = false;
  if (!policy) {
    is_gone_ = true;
    return advance(now);
  }
  const bool has_new_rule = policy->restart != facts_.policy.restart;
  facts_.policy = *std::move(policy);
  if (has_new_rule && facts_.restart.waiting && !facts_.policy.restart.restarts(facts_.restart, facts_.exit_code))
    cancel_restart(false);
  return advance(now);
}

ContainerLifecycle::Effects ContainerLifecycle::ended(const ContainerEnd& end, std::int64_t now) {
  if (facts_.processes == Processes::none) return {};
  const bool was_running = std::exchange(facts_.processes, Processes::none) == Processes::running;
  unfinished_end_ = true;
  facts_.exit_code = end.exit_code;
  facts_.ran_ns = end.ran_ns;
  facts_.paused = false;
  saved_restart_.waiting = end.is_shown_restarting;
  if (was_running)
    facts_.restart.waiting = !facts_.is_set_aside && facts_.policy.restart.restarts(facts_.restart, end.exit_code);
  health_.reset();
  return advance(now);
}

ContainerLifecycle::Effects ContainerLifecycle::step_done(const StepResult& done, std::int64_t now) {
  CHECK(step_.has_value(), "a result without a step");
  const ContainerStep step = *std::exchange(step_, std::nullopt);
  apply_result(step, done, now);
  return advance(now);
}

// A fault means that the check could not run or took too long. Other refusals say nothing about its health.
ContainerLifecycle::Effects ContainerLifecycle::health_checked(std::uint64_t run, const Result<int>& exit_code,
                                                               std::int64_t now) {
  if (!health_ || run != run_) return {};
  const bool counts = exit_code || exit_code.refusal().code == Errc::fault;
  health_->answered(counts ? std::optional{exit_code && *exit_code == 0} : std::nullopt, now);
  effects_.emplace_back(ShowHealth{health_->health(), health_->failing()});
  return advance(now);
}

ContainerLifecycle::Effects ContainerLifecycle::tick(std::int64_t now) { return advance(now); }

// While a step is in progress, only a health check can begin; the step's result leads to the other deadlines.
std::int64_t ContainerLifecycle::next_tick() const {
  std::int64_t next = 0;
  const auto consider = [&](std::int64_t at) {
    if (at != 0 && (next == 0 || at < next)) next = at;
  };
  if (health_) consider(health_->due_at_ns());
  if (step_ || is_gone_) return next;
  for (const Pending& pending : ending_) consider(pending.deadline);
  if (!has_turn_) consider(restart_at_);
  return next;
}

ContainerLifecycle::Effects ContainerLifecycle::advance(std::int64_t now) {
  if (health_ && health_->begin_if_due(now)) effects_.emplace_back(CheckHealth{run_, health_->check()});
  while (!step_ && !is_gone_) {
    if (saved_restart_ != facts_.restart) {
      begin_step({.kind = ContainerStep::Kind::save_restart, .restart = facts_.restart});
    } else if (operation_ && !operation_->steps.empty()) {
      begin_step(operation_->steps.front());
      operation_->steps.pop_front();
    } else if (operation_) {
      complete(*std::exchange(operation_, std::nullopt), now);
    } else if (!choose_work(now)) {
      break;
    }
  }
  if (is_gone_) answer_after_removal();
  if (!unfinished_end_ && !is_up() && !saved_restart_.waiting) answer_waits(Kind::wait_stopped);
  if (!unfinished_end_ && facts_.processes == Processes::none) answer_waits(Kind::wait_no_processes);
  return std::exchange(effects_, {});
}

// Returns false if there is nothing to do.
bool ContainerLifecycle::choose_work(std::int64_t now) {
  if (expire_wait(now)) return true;
  if (unfinished_end_ && !has_turn_) {
    const auto restarts = [](const Pending& pending) { return pending.command.kind == Kind::restart; };
    begin_step({.kind = ContainerStep::Kind::finish, .keeps_network = std::ranges::any_of(ending_, restarts)});
    return true;
  }
  const auto next = std::ranges::find_if(queue_, [&](const Pending& pending) {
    return !has_turn_ || (is_running() && (pending.command.kind == Kind::stop || pending.command.kind == Kind::kill));
  });
  if (next != queue_.end()) {
    const Pending pending = *next;
    queue_.erase(next);
    operation_ = plan(pending);
    return true;
  }
  if (has_turn_ || restart_at_ == 0 || now < restart_at_) return false;
  restart_at_ = 0;
  count_restart();
  is_restart_counted_ = false;
  operation_ = plan({0, {.kind = Kind::start}});
  return true;
}

// A stop goes on waiting after SIGKILL. The others give up, because a process can hang in the kernel.
bool ContainerLifecycle::expire_wait(std::int64_t now) {
  const auto due =
      std::ranges::find_if(ending_, [&](const Pending& one) { return one.deadline != 0 && one.deadline <= now; });
  if (due == ending_.end()) return false;
  due->deadline = 0;
  if (!is_running()) return true;
  if (due->command.kind == Kind::stop || due->command.kind == Kind::restart) {
    effects_.emplace_back(Report{Report::Kind::killed_after_grace});
    emit(*due, CommandEvent::Kind::kill, SIGKILL);
    begin_step({.kind = ContainerStep::Kind::signal, .signal = SIGKILL});
    return true;
  }
  if (due->command.kind == Kind::remove)
    queue_.push_front(*due);
  else
    answer(due->number, not_killed());
  ending_.erase(due);
  return true;
}

void ContainerLifecycle::begin_step(const ContainerStep& step) {
  step_ = step;
  effects_.emplace_back(step);
}

void ContainerLifecycle::apply_result(const ContainerStep& step, const StepResult& done, std::int64_t now) {
  using Step = ContainerStep::Kind;
  if (step.kind == Step::save_restart) {
    saved_restart_ = step.restart;
  } else if (step.kind == Step::finish) {
    if (!operation_) finish_end(now);
  } else if (!done.result && (step.kind == Step::prepare || step.kind == Step::start)) {
    start_failed(step, done, now);
  } else if (!done.result) {
    const bool is_late_signal =
        step.kind == Step::signal && (!operation_ || operation_->pending.command.kind != Kind::kill);
    if (!is_late_signal && operation_->outcome) operation_->outcome = done.result.refusal();
  } else if (step.kind == Step::prepare) {
    facts_.processes = Processes::prepared;
    facts_.exit_code = 0;
  } else if (step.kind == Step::start) {
    if (facts_.processes != Processes::prepared) return;  // it was killed before its start
    facts_.processes = Processes::running;
    facts_.ran_ns = 0;
    facts_.is_set_aside = facts_.restart.waiting = saved_restart_.waiting = false;
    if (std::exchange(starts_with_daemon_, false)) facts_.restart.count = 0;  // reboots use up no tries
    watch_health(now);
  } else if (step.kind == Step::remove) {
    is_gone_ = true;
  } else {
    facts_.paused = step.kind == Step::pause && is_running();
  }
}

// A removal goes before a restart, and both before the commands that have not begun.
void ContainerLifecycle::finish_end(std::int64_t now) {
  unfinished_end_ = false;
  std::deque<Pending> next;
  for (const Pending& pending : std::exchange(ending_, {})) {
    const Kind kind = pending.command.kind;
    if (kind == Kind::stop || kind == Kind::restart) emit(pending, CommandEvent::Kind::stop);
    if (kind == Kind::remove)
      next.push_front(pending);
    else if (kind == Kind::restart)
      next.push_back(pending);
    else
      answer(pending.number, ContainerOutcome{});
  }
  for (const Kind kind : {Kind::wait_stopped, Kind::wait_exit, Kind::wait_no_processes}) answer_waits(kind);
  for (const CommandNumber number : std::exchange(waits_after_end_, {})) waits_[number] = Kind::wait_exit;
  if (facts_.policy.auto_remove && !facts_.is_set_aside && next.empty())
    next.push_back({0, {.kind = Kind::remove, .with_volumes = true}});
  queue_.insert(queue_.begin(), next.begin(), next.end());
  if (facts_.restart.waiting && restart_at_ == 0) schedule_restart(now);
}

void ContainerLifecycle::schedule_restart(std::int64_t now) {
  restart_delay_ms_ = next_restart_delay_ms(restart_delay_ms_, facts_.ran_ns);
  restart_at_ = now + restart_delay_ms_ * 1'000'000;
}

// Before the container is prepared, because the count then tells a starting daemon to restart it.
void ContainerLifecycle::count_restart() {
  if (!std::exchange(is_restart_counted_, true)) ++facts_.restart.count;
}

void ContainerLifecycle::cancel_restart(bool stopped_by_hand) {
  is_restart_counted_ = false;
  restart_at_ = restart_delay_ms_ = 0;
  facts_.restart.waiting = false;
  facts_.restart.stopped_by_hand = stopped_by_hand;
}

void ContainerLifecycle::watch_health(std::int64_t now) {
  ++run_;
  if (!facts_.policy.health_check) return;
  health_.emplace(*facts_.policy.health_check, Health::starting, now - facts_.ran_ns, now);
  effects_.emplace_back(ShowHealth{Health::starting, 0});
}

void ContainerLifecycle::answer_waits(Kind kind) {
  std::erase_if(waits_, [&](const auto& wait) {
    if (wait.second == kind) answer(wait.first, ContainerOutcome{.exit_code = facts_.exit_code});
    return wait.second == kind;
  });
}

// Commands that have waited for the end have reached their goal, except for a restart.
void ContainerLifecycle::answer_after_removal() {
  health_.reset();
  if (operation_) answer(operation_->pending.number, operation_->outcome);
  operation_.reset();
  queue_.insert(queue_.end(), ending_.begin(), ending_.end());
  ending_.clear();
  for (const Pending& pending : std::exchange(queue_, {})) {
    if (pending.has_waited && pending.command.kind != Kind::restart)
      answer(pending.number, ContainerOutcome{});
    else
      answer(pending.number, Refusal{Errc::not_found, "No such container: " + facts_.id});
  }
  for (const CommandNumber number : std::exchange(waits_after_end_, {})) waits_[number] = Kind::wait_exit;
  for (const auto& [number, kind] : std::exchange(waits_, {}))
    answer(number, ContainerOutcome{.exit_code = facts_.exit_code});
}

}  // namespace skein::plan
