// TaskProgress: takes one task on its node from accepted to its end. A machine: inputs in, effects and reports out.
//
//   accepted -> preparing (attach, prepare) -> ready -> starting (start, first good check) -> running (serve, check)
//            -> complete | failed | rejected                     by itself
//            -> draining (unserve) -> stopping (stop) -> shutdown  when the desired state says so
//                                                      -> failed   when it is unhealthy
//   preparing -> cancelling (cancel) -> shutdown  when it must stop: the prepare gives up its pull and is answered
//   ready -> shutdown (cancel)  when it must stop: the processes of the prepared container are killed
//   ended, for whatever reason: detached from its networks. The container stays for its logs.
//   dismissed: whatever it is doing, it ends and is removed; then gone().
//
// Every effect is answered by exactly one input of the same name (attached, prepared, started, unserved, stopped,
// removed); at most one is under way, beside it a health check (checked) and the attach of a container that was found
// running. `serve`, `detach` and `cancel` are not answered. An end by itself is told by exited(). Reports only grow;
// the texts are swarmkit's (agent/exec/controller.go: Do). Not here: retries of pulls (the executor's), restarts and
// their delays (the service's). Pure: time is handed in.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "actors/plan/service/health_watch.h"
#include "actors/ports/executor.h"
#include "events/domain/reasons.h"

namespace skein::plan {

enum class Effect : unsigned char { attach, prepare, start, serve, unserve, stop, remove, detach, check, cancel };

struct ProgressOutput {
  std::vector<Effect> effects;
  std::vector<TaskStatus> reports;
  std::int64_t look_again_at_ns = 0;  // 0: no timer wanted
  struct Verdict {
    Health health = Health::starting;
    std::uint64_t failing = 0;
  };
  std::optional<Verdict> health;  // of the container's checks, to be shown
};

class TaskProgress {
 public:
  // `found`: the container an earlier life of the daemon left running or ended.
  TaskProgress(AssignedTaskPtr task, std::optional<FoundContainer> found, std::int64_t now_ns);

  void assigned(AssignedTaskPtr task, std::int64_t now_ns);  // the same task with a later desired state
  void dismissed(std::int64_t now_ns);

  void attached(const Result<std::vector<PortConfig>>& host_ports, std::int64_t now_ns);
  void prepared(const Result<ContainerInfo>& info, std::int64_t now_ns);
  void started(const Result<ContainerInfo>& info, std::int64_t now_ns);
  void unserved(std::int64_t now_ns);
  void stopped(const Result<ContainerInfo>& info, std::int64_t now_ns);
  void removed(std::int64_t now_ns);
  void checked(const Result<int>& exit_code, std::int64_t now_ns);
  void exited(const ContainerExit& exit, std::int64_t now_ns);
  void tick(std::int64_t now_ns);

  ProgressOutput take_output();
  bool gone() const { return phase_ == Phase::gone; }
  const AssignedTaskPtr& task() const { return task_; }
  const TaskStatus& status() const { return status_; }
  // REQUIRES Effect::check was asked for.
  const HealthConfig& health_check() const { return watch_->check(); }

 private:
  enum class Phase : unsigned char {
    attaching,
    preparing,
    cancelling,  // it must stop, and waits for the answer to prepare
    ready,
    starting,
    proving,  // it runs, but was never healthy
    running,
    draining,
    stopping,
    ended,
    removing,
    gone
  };
  void adopt(const FoundContainer& found, std::int64_t now_ns);
  void resume(std::int64_t now_ns);
  void begin(std::int64_t now_ns);
  void watch(const ContainerInfo& info, Health known, std::int64_t started_at_ns, std::int64_t now_ns);
  void look_after_health(std::int64_t now_ns);
  void tell_health();
  void serve(std::int64_t now_ns);
  void begin_stop();
  void end_by_itself(std::int64_t now_ns);
  void end_stopped(const std::string& error, std::int64_t now_ns);
  void fail(TaskState state, const std::string& error, std::int64_t now_ns);
  void end(TaskState state, const char* message, const TaskError& error, std::int64_t now_ns);
  void report(TaskState state, const char* message, std::int64_t now_ns);
  void note_exit(int exit_code, bool oom_killed);
  void note_container(const ContainerInfo& info);
  void remove_now();
  bool must_stop() const {
    return dismissed_ || task_->desired() > TASK_COMPLETE || task_->status().state() == TASK_ORPHANED;
  }

  AssignedTaskPtr task_;
  Phase phase_ = Phase::attaching;
  bool dismissed_ = false;
  bool has_ended_ = false;            // its container
  bool was_shut_down_ = false;        // see ContainerInfo
  std::optional<HealthWatch> watch_;  // while it runs, if it has a health check
  TaskStatus status_;
  ProgressOutput out_;
};

}  // namespace skein::plan
