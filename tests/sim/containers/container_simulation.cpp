#include "tests/sim/containers/container_simulation.h"

#include <array>
#include <csignal>
#include <ranges>

#include "actors/engine/engine_actor.h"

namespace skein::sim {
namespace {

using CommandKind = ContainerCommand::Kind;
using std::chrono::milliseconds;

bool starts_it(const ContainerCommand& command) {
  return command.kind == CommandKind::start || command.kind == CommandKind::restart;
}

bool stops_it(const ContainerCommand& command) {
  return command.kind == CommandKind::stop || command.kind == CommandKind::restart || command.stops || command.force;
}

bool always_restarts(const RestartRule& rule) { return rule.name == "always" || rule.name == "unless-stopped"; }

RestartRule random_rule(Rng& rng) {
  static const std::array<RestartRule, 5> kRules{
      {{"no"}, {"always"}, {"unless-stopped"}, {"on-failure"}, {"on-failure", 2}}};
  return kRules.at(rng.below(kRules.size()));
}

}  // namespace

ContainerSimulation::ContainerSimulation(std::uint64_t seed) : rng_{seed}, actors_{seed} {
  machine_.on_step = [this](const std::string& key, const ContainerStep& step) { check_step(key, step); };
  start_daemon();
}

void ContainerSimulation::require(bool holds, const std::string& key, const char* otherwise) {
  if (!holds) machine_.violations.push_back(key + ": " + otherwise);
}

bool ContainerSimulation::is_open(const std::string& key, bool (*is_of_kind)(const ContainerCommand&)) const {
  return std::ranges::any_of(
      open_, [&](const auto& each) { return each.second.key == key && is_of_kind(each.second.command); });
}

// The mesh keeps only the sandboxes of containers with processes.
void ContainerSimulation::start_daemon() {
  actor_ = spawn_engine(actors_.system());
  engine_ = std::make_unique<EngineClient>(actor_);
  for (auto& [key, container] : machine_.containers) {
    container.facts.restart.waiting = false;
    FakeMachine::notice_exit(container, nullptr);
    container.has_network = container.facts.processes != Processes::none;
    container.has_unfinished_end = false;
    if (container.facts.policy.restart.name == "always") promises_[key].stays_stopped = false;
    engine_->adopt(container.facts, machine_);
  }
}

// A step in progress has had its effect or not.
void ContainerSimulation::stop_daemon() {
  ++life_;
  actors_.notify(actor_, CloseContainers{});
  actors_.end(actor_);
  open_.clear();
  const auto keys = std::ranges::to<std::vector>(machine_.containers | std::views::keys);
  for (const std::string& key : keys)
    if (rng_.below(2) == 0) machine_.complete_step(key, false);
  for (auto& [key, container] : machine_.containers) {
    container.step.reset();
    container.done = nullptr;
    promises_[key].has_turn = false;
  }
}

void ContainerSimulation::create() {
  const std::string key = "c" + std::to_string(++counts["created"]);
  FakeContainer& container = machine_.containers[key];
  container.facts = {key, key, {key, rng_.below(4) == 0}};
  if (!container.facts.policy.auto_remove) container.facts.policy.restart = random_rule(rng_);
  if (rng_.below(3) == 0) container.facts.policy.health_check.emplace().set_interval_ns(700'000'000);
  container.ignores_stop_signal = rng_.below(3) == 0;
  engine_->add(key, key, machine_);
  promises_[key].has_turn = true;
}

void ContainerSimulation::end_turn(const std::string& key, bool may_change) {
  if (!std::exchange(promises_[key].has_turn, false)) return;
  ContainerPolicy& policy = machine_.containers.at(key).facts.policy;
  if (may_change && !policy.auto_remove && rng_.below(3) == 0) {
    policy.restart = random_rule(rng_);
    promises_[key].keeps_running = false;
    for (auto& [number, asked] : open_) asked.is_contested |= asked.key == key;
  }
  engine_->end_turn(key, policy);
}

ContainerCommand ContainerSimulation::random_command() {
  static constexpr std::array kKinds{Kind::start, Kind::start,       Kind::start,   Kind::start,        Kind::prepare,
                                     Kind::stop,  Kind::stop,        Kind::restart, Kind::kill,         Kind::pause,
                                     Kind::turn,  Kind::unpause,     Kind::remove,  Kind::wait_stopped, Kind::wait_exit,
                                     Kind::prune, Kind::wait_removed};
  std::size_t at = rng_.below(kKinds.size());
  while (at > 0 && ((kinds_in_use_ >> at) & 1U) == 0) at = rng_.below(kKinds.size());
  ContainerCommand command{kKinds.at(at)};
  command.grace_ms = static_cast<std::int64_t>(rng_.below(3)) * 1000;
  command.force = command.kind == Kind::remove && rng_.below(3) == 0;
  if (command.kind == Kind::kill) command.signal = rng_.below(2) == 0 ? SIGKILL : SIGHUP;
  command.stops = command.signal == SIGKILL;
  return command;
}

void ContainerSimulation::submit(const std::string& key, const ContainerCommand& command) {
  const FakeContainer& container = machine_.containers.at(key);
  Promises& promises = promises_[key];
  Asked asked{key, command, container.starts, container.ends};
  for (auto& [number, other] : open_)
    if (other.key == key &&
        ((starts_it(command) && stops_it(other.command)) || (stops_it(command) && starts_it(other.command))))
      asked.is_contested = other.is_contested = true;
  if (starts_it(command)) promises.stays_stopped = false;
  if (starts_it(command) || stops_it(command)) promises.keeps_running = false;
  promises.may_be_forced |= command.force;
  open_[++commands_] = asked;
  engine_->submit(key, key, command, {[this, key, number = commands_, life = life_](const auto& outcome) {
                    if (life != life_) return;
                    const auto open = open_.extract(number);
                    require(!open.empty(), key, "a command was answered twice");
                    if (!open.empty()) check_answer(open.mapped(), outcome);
                  }});
}

void ContainerSimulation::check_answer(const Asked& asked, const Result<ContainerOutcome>& outcome) {
  const std::string& key = asked.key;
  const Kind kind = asked.command.kind;
  const auto found = machine_.containers.find(key);
  ++counts[outcome ? "answered" : "refused"];
  if (!outcome)
    return require(outcome.refusal().code != Errc::not_found || found == machine_.containers.end(), key,
                   "not found, but it exists");
  if (found == machine_.containers.end()) return;
  const FakeContainer& container = found->second;
  const bool runs = container.facts.processes == Processes::running;
  require(kind != Kind::remove && kind != Kind::prune && kind != Kind::wait_removed, key,
          "reported as removed, but it exists");
  if (kind == Kind::turn) promises_[key].has_turn = true;
  if (kind == Kind::wait_exit)
    require(container.ends > asked.ends, key, "an earlier exit was reported as the next one");
  if (kind == Kind::wait_exit)
    require(container.has_unfinished_end || container.facts.exit_code == outcome->exit_code, key, "a wrong exit code");
  if (kind == Kind::kill && asked.command.signal == SIGKILL) require(!runs, key, "reported as killed, but it runs");
  if (kind == Kind::stop) {
    require(!runs, key, "reported as stopped, but it runs");
    if (!outcome->is_unchanged && !asked.is_contested) promises_[key].stays_stopped = true;
  }
  if (starts_it(asked.command) && !outcome->is_unchanged) {
    require(container.starts > asked.starts || container.ends > asked.ends, key, "reported as started, but it was not");
    if (!asked.is_contested && container.starts > asked.starts)
      promises_[key].keeps_running = always_restarts(container.facts.policy.restart);
  }
}

void ContainerSimulation::check_step(const std::string& key, const ContainerStep& step) {
  using Step = ContainerStep::Kind;
  const Promises& promises = promises_[key];
  const FakeContainer& container = machine_.containers.at(key);
  require(!promises.has_turn || step.kind == Step::signal || step.kind == Step::save_restart, key,
          "a step during a turn");
  if (step.kind == Step::start) {
    require(!promises.stays_stopped, key, "restarted after a user had stopped it");
    if (!is_open(key, starts_it)) ++counts["restarts by a policy"];
  }
  if (step.kind == Step::remove)
    require(container.facts.processes != Processes::running || promises.may_be_forced, key, "removed while it ran");
}

void ContainerSimulation::act() {
  if (rng_.below(actions_between_kills_) == 0) {
    ++counts["kills of the daemon"];
    stop_daemon();
    start_daemon();
  }
  const std::uint64_t choice = rng_.below(100);
  if (machine_.containers.empty() || (choice < 3 && machine_.containers.size() < 4)) return create();
  const auto chosen =
      std::next(machine_.containers.begin(), static_cast<std::ptrdiff_t>(rng_.below(machine_.containers.size())));
  const std::string key = chosen->first;
  FakeContainer& container = chosen->second;
  if (choice < 15) {
    submit(key, random_command());
  } else if (choice < 55) {
    machine_.complete_step(key, rng_.below(10) == 0);
  } else if (choice < 65) {
    if (!container.hangs) FakeMachine::notice_exit(container, engine_.get());
  } else if (choice < 68) {
    const bool exits = container.facts.processes == Processes::running ||
                       (container.facts.processes == Processes::prepared && rng_.below(8) == 0);
    if (exits && !container.exited) container.exited = static_cast<int>(rng_.below(3));
  } else if (choice < 78) {
    end_turn(key, true);
  } else if (choice < 99) {
    actors_.pass(milliseconds{rng_.below(8) == 0 ? 3000 : 40}, milliseconds{1000});
  } else {
    container.hangs = rng_.below(4) == 0;
  }
  if (rng_.below(3) != 0) actors_.run();
}

// Without further faults, for longer than the longest delay of a restart.
void ContainerSimulation::settle() {
  for (int round = 0; round < 400; ++round) {
    actors_.pass(milliseconds{500}, milliseconds{500});
    const auto keys = std::ranges::to<std::vector>(machine_.containers | std::views::keys);
    for (const std::string& key : keys) {
      FakeContainer& container = machine_.containers.at(key);
      if (!container.hangs) FakeMachine::notice_exit(container, engine_.get());
      end_turn(key, false);
      machine_.complete_step(key, false);
    }
  }
  actors_.run();
}

void ContainerSimulation::check_settled() {
  for (const auto& [number, asked] : open_) {
    const auto found = machine_.containers.find(asked.key);
    const bool exists = found != machine_.containers.end();
    if (exists && found->second.hangs) continue;
    const bool runs = exists && found->second.facts.processes == Processes::running;
    const bool may_wait = asked.command.is_wait() && exists && (asked.command.kind != Kind::wait_stopped || runs);
    require(may_wait, asked.key, "a command was never answered");
  }
  for (const auto& [key, container] : machine_.containers) {
    if (container.hangs) continue;
    const LifecycleFacts& facts = container.facts;
    require(!container.step, key, "its steps do not end");
    require(!facts.restart.waiting, key, "it is shown as restarting for ever");
    require(container.has_network == (facts.processes != Processes::none), key, "its network outlives its processes");
    require(!promises_[key].keeps_running || facts.processes == Processes::running, key,
            "its policy did not restart it");
    require(!facts.policy.auto_remove || !facts.has_finished, key, "it has ended with --rm, but it exists");
  }
}

// Containers that hang must not delay the others, so those are checked first.
std::string ContainerSimulation::run(int actions) {
  for (int action = 0; action < actions && machine_.violations.empty(); ++action) act();
  for (const bool heals : {false, true}) {
    for (auto& [key, container] : machine_.containers) container.hangs = container.hangs && !heals;
    settle();
    check_settled();
  }
  counts["health checks"] = machine_.health_checks;
  return machine_.violations.empty() ? "" : machine_.violations.front();
}

}  // namespace skein::sim
