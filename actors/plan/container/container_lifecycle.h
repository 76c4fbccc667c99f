// ContainerLifecycle: the state machine of one standalone container. Pure: time is an argument, in nanoseconds of a
// steady clock, above 0.
//
//            prepare             start
//   none ─────────────> prepared ──────> running
//    ^ │                   │                │
//    │ └─ remove ─> gone   └────── end ─────┴──> finish ──> restart after a delay, remove (--rm), or nothing
//    └─────────────────────────────────────────────┘
//
// Commands run in the order of their arrival, each as a list of steps. A command that waits for the container's end
// (stop, restart, kill, rm -f) lets later ones proceed, so `docker kill` can cut a long grace period short.
// Invariants: at most one step is in progress; every command is answered exactly once; a change of the restart state is
// saved before the next step or answer; an end is finished before the next command begins. Errors: Docker's texts.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "actors/plan/service/health_watch.h"
#include "actors/ports/container_driver.h"

namespace skein::plan {

class ContainerLifecycle {
 public:
  struct Answer {
    CommandNumber number = 0;
    Result<ContainerOutcome> outcome;
  };
  struct Event {
    CommandNumber number = 0;
    CommandEvent event;
  };
  struct CheckHealth {
    std::uint64_t run = 0;  // for health_checked()
    HealthConfig check;
  };
  struct ShowHealth {
    Health health = Health::starting;
    std::uint64_t failing = 0;
  };
  struct Report {  // for the daemon's log
    enum class Kind : unsigned char { killed_after_grace, restart_failed, removal_failed };
    Kind kind = Kind::killed_after_grace;
    std::string error = {};
  };
  using Effect = std::variant<ContainerStep, Answer, Event, CheckHealth, ShowHealth, Report>;
  using Effects = std::vector<Effect>;  // to be carried out in this order

  // `is_new`: its creator has the turn. Otherwise recover() is the first call.
  ContainerLifecycle(LifecycleFacts facts, bool is_new);
  Effects recover(std::int64_t now);

  Effects submit(CommandNumber number, const ContainerCommand& command, std::int64_t now);
  Effects cancel(CommandNumber number);
  Effects end_turn(std::optional<ContainerPolicy> policy, std::int64_t now);
  Effects step_done(const StepResult& done, std::int64_t now);
  Effects ended(const ContainerEnd& end, std::int64_t now);
  Effects health_checked(std::uint64_t run, const Result<int>& exit_code, std::int64_t now);
  Effects tick(std::int64_t now);

  std::int64_t next_tick() const;  // 0: none is needed
  bool is_gone() const { return is_gone_; }
  const LifecycleFacts& facts() const { return facts_; }

 private:
  using Kind = ContainerCommand::Kind;
  struct Pending {
    CommandNumber number = 0;
    ContainerCommand command;
    bool has_waited = false;    // for the container's end
    std::int64_t deadline = 0;  // of that wait; 0: none
  };
  struct Operation {
    Pending pending;
    std::deque<ContainerStep> steps = {};
    Result<ContainerOutcome> outcome = ContainerOutcome{};
    bool waits_for_end = false;  // after its steps
  };

  // container_lifecycle.cpp: inputs, and the choice of the next step
  Effects advance(std::int64_t now);
  bool choose_work(std::int64_t now);
  bool expire_wait(std::int64_t now);
  void begin_step(const ContainerStep& step);
  void apply_result(const ContainerStep& step, const StepResult& done, std::int64_t now);
  void finish_end(std::int64_t now);
  void schedule_restart(std::int64_t now);
  void count_restart();
  void cancel_restart(bool stopped_by_hand);
  void watch_health(std::int64_t now);
  void answer_waits(Kind kind);
  void answer_after_removal();

  // container_commands.cpp: what each command does
  Operation plan(const Pending& pending);
  void plan_start(Operation& operation);
  void plan_stop(Operation& operation);
  void plan_kill(Operation& operation);
  void plan_remove(Operation& operation);
  void start_failed(const ContainerStep& step, const StepResult& done, std::int64_t now);
  void complete(Operation operation, std::int64_t now);
  void answer(CommandNumber number, Result<ContainerOutcome> outcome);
  void emit(const Pending& pending, CommandEvent::Kind kind, int signal = 0);
  Refusal not_running() const;

  bool is_running() const { return facts_.processes == Processes::running; }
  bool is_up() const { return is_running() || facts_.restart.waiting; }

  LifecycleFacts facts_;        // its restart state is the wanted one
  RestartState saved_restart_;  // as the executor has it
  bool has_turn_ = false;       // a caller has it
  bool is_gone_ = false;
  bool unfinished_end_ = false;  // the processes have ended, and the step `finish` is not done yet
  std::optional<ContainerStep> step_;
  std::optional<Operation> operation_;
  std::deque<Pending> queue_;
  std::vector<Pending> ending_;              // commands that wait for the end
  std::map<CommandNumber, Kind> waits_;      // wait_stopped and its kin
  std::set<CommandNumber> waits_after_end_;  // for the exit that follows the unfinished end
  std::int64_t restart_at_ = 0, restart_delay_ms_ = 0;
  bool is_restart_counted_ = false;  // the pending one
  bool starts_with_daemon_ = false;  // recover() has scheduled a restart, and no start has succeeded since
  std::optional<HealthWatch> health_;
  std::uint64_t run_ = 0;  // counts starts
  Effects effects_;
};

}  // namespace skein::plan
