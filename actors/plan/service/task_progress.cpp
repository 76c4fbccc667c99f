#include "actors/plan/service/task_progress.h"

#include <fmt/format.h>

#include <algorithm>

#include "actors/ports/start_failure.h"
#include "events/base/check.h"
#include "events/domain/network.h"

namespace skein::plan {
namespace {

// Docker's words: a port of the routing mesh needs the ingress network, which is no option on the host's own.
constexpr const char* kHostAndOthers =
    "container cannot be disconnected from host network or connected to host network";

bool is_on_host_and_mesh(const AssignedTask& task) {
  const bool on_host = std::any_of(task.networks().begin(), task.networks().end(),
                                   [](const TaskNetwork& each) { return each.network_id() == network::kHost; });
  const auto& ports = task.endpoint().ports();
  return on_host && std::any_of(ports.begin(), ports.end(),
                                [](const PortConfig& port) { return port.publish_mode() == PortConfig::INGRESS; });
}

constexpr const char* kNodeShutDown = "the container was stopped because its node shut down";
constexpr const char* kContainerGone = "the container is gone: the machine was restarted, or somebody removed it";

// It was prepared, and has neither been started nor ended.
bool waits_for_start(const FoundContainer& found) {
  return !found.running && found.info.pid == 0 && !found.info.exit_code;
}

}  // namespace

TaskProgress::TaskProgress(AssignedTaskPtr task, std::optional<FoundContainer> found, std::int64_t now_ns)
    : task_{std::move(task)}, status_{task_->status()} {
  if (status_.state() == TASK_ORPHANED && found && (found->running || waits_for_start(*found))) {
    status_.set_state(TASK_RUNNING);  // so that its end is reported, for which the agent may wait
    phase_ = Phase::stopping;
    out_.effects.push_back(Effect::stop);
  } else if (status_.state() > TASK_RUNNING) {  // the log has its end already; only removal is left to do
    phase_ = Phase::ended;
    out_.effects.push_back(Effect::detach);
  } else if (found && waits_for_start(*found) && status_.state() <= TASK_STARTING) {
    note_container(found->info);
    begin(now_ns);
  } else if (found && (found->running || status_.state() >= TASK_STARTING)) {  // the log may lag behind what runs
    adopt(*found, now_ns);
  } else if (status_.state() >= TASK_STARTING && must_stop()) {
    end(TASK_SHUTDOWN, "shutdown", {}, now_ns);
  } else if (status_.state() >= TASK_STARTING) {
    end(TASK_FAILED, "started", {kContainerGone, TaskStatus::CONTAINER_GONE}, now_ns);
  } else {
    begin(now_ns);
  }
}

void TaskProgress::adopt(const FoundContainer& found, std::int64_t now_ns) {
  note_container(found.info);
  const bool proven = status_.state() == TASK_RUNNING;
  phase_ = proven && found.running ? Phase::running : Phase::proving;
  if (!found.running) return exited({TaskId{task_->id()}, found.exit_code, found.oom_killed, {}}, now_ns);
  if (was_shut_down_) return begin_stop();  // it has got its stop signal, but the shutdown was interrupted
  watch(found.info, proven ? Health::healthy : Health::starting, status_.at_ns(), now_ns);
  out_.effects.push_back(Effect::attach);
  if (proven || !watch_) return serve(now_ns);
  resume(now_ns);
}

void TaskProgress::begin(std::int64_t now_ns) {
  if (must_stop()) return end(TASK_SHUTDOWN, "shutdown", {}, now_ns);
  report(TASK_ACCEPTED, "accepted", now_ns);
  report(TASK_PREPARING, "preparing", now_ns);
  if (is_on_host_and_mesh(*task_)) return fail(TASK_REJECTED, kHostAndOthers, now_ns);
  phase_ = Phase::attaching;
  out_.effects.push_back(Effect::attach);
}

void TaskProgress::assigned(AssignedTaskPtr task, std::int64_t now_ns) {
  CHECK(task->id() == task_->id());
  // A restored backup or a forced new cluster may lack an end that this node has only heard of.
  if (task_->status().state() > TASK_RUNNING && task->status().state() <= TASK_RUNNING) {
    TaskStatus& told = out_.reports.emplace_back(status_);
    told.set_message("ended earlier");
    if (told.state() == TASK_ORPHANED) told.set_state(TASK_SHUTDOWN);  // only a leader sets that state
  }
  if (task->desired() < task_->desired()) return;  // an older message
  if (!task_->volume_homes().empty()) {  // it was placed for this data, even if the volume is released meanwhile
    auto kept = std::make_shared<AssignedTask>(*task);
    *kept->mutable_volume_homes() = task_->volume_homes();
    task = std::move(kept);
  }
  task_ = std::move(task);
  resume(now_ns);
}

void TaskProgress::dismissed(std::int64_t now_ns) {
  dismissed_ = true;
  resume(now_ns);
}

void TaskProgress::tick(std::int64_t now_ns) { resume(now_ns); }

// Looks at where the task stands and at what is wanted of it. Phases with an effect under way wait for its answer.
void TaskProgress::resume(std::int64_t now_ns) {
  switch (phase_) {
    case Phase::preparing:
      if (!must_stop()) return;
      phase_ = Phase::cancelling;
      out_.effects.push_back(Effect::cancel);
      return;
    case Phase::ready:
      if (must_stop()) return end(TASK_SHUTDOWN, "shutdown", {}, now_ns);
      if (task_->desired() < TASK_RUNNING) return;
      report(TASK_STARTING, "starting", now_ns);
      phase_ = Phase::starting;
      out_.effects.push_back(Effect::start);
      return;
    case Phase::proving:
    case Phase::running:
      if (must_stop()) return begin_stop();
      return look_after_health(now_ns);
    case Phase::ended:
      if (dismissed_) remove_now();
      return;
    default:
      return;
  }
}

// ---- health --------------------------------------------------------------------------------------------------------

void TaskProgress::watch(const ContainerInfo& info, Health known, std::int64_t started_at_ns, std::int64_t now_ns) {
  if (auto check = plan::health_check(task_->spec().container(), info.image_health))
    watch_.emplace(*std::move(check), known, started_at_ns, now_ns), tell_health();
}

void TaskProgress::tell_health() { out_.health = {watch_->health(), watch_->failing()}; }

void TaskProgress::look_after_health(std::int64_t now_ns) {
  if (!watch_) return;
  if (watch_->begin_if_due(now_ns)) out_.effects.push_back(Effect::check);
  out_.look_again_at_ns = watch_->due_at_ns();
}

void TaskProgress::checked(const Result<int>& exit_code, std::int64_t now_ns) {
  if (!watch_ || (phase_ != Phase::proving && phase_ != Phase::running)) return;
  std::optional<bool> good;
  if (exit_code) good = *exit_code == 0;
  if (!exit_code && exit_code.refusal().code == Errc::fault) good = false;
  watch_->answered(good, now_ns);
  tell_health();
  if (watch_->health() == Health::unhealthy) return begin_stop();
  if (watch_->health() == Health::healthy && phase_ == Phase::proving) return serve(now_ns);
  resume(now_ns);
}

// ---- answers -------------------------------------------------------------------------------------------------------

void TaskProgress::attached(const Result<std::vector<PortConfig>>& host_ports, std::int64_t now_ns) {
  if (host_ports) {
    status_.clear_host_ports();
    for (const PortConfig& port : *host_ports) *status_.add_host_ports() = port;
  }
  if (phase_ != Phase::attaching) return;  // a found container's sandbox: it runs already
  if (!host_ports) return fail(TASK_REJECTED, host_ports.refusal().text, now_ns);
  if (must_stop()) return end(TASK_SHUTDOWN, "shutdown", {}, now_ns);
  phase_ = Phase::preparing;
  out_.effects.push_back(Effect::prepare);
}

void TaskProgress::prepared(const Result<ContainerInfo>& info, std::int64_t now_ns) {
  if (phase_ != Phase::preparing && phase_ != Phase::cancelling) return;
  if (!info && phase_ == Phase::cancelling) return end(TASK_SHUTDOWN, "shutdown", {}, now_ns);
  if (!info) return fail(TASK_REJECTED, info.refusal().text, now_ns);
  note_container(*info);
  phase_ = Phase::ready;
  report(TASK_READY, "prepared", now_ns);
  resume(now_ns);
}

void TaskProgress::started(const Result<ContainerInfo>& info, std::int64_t now_ns) {
  if (phase_ != Phase::starting) return;
  if (!info) {
    status_.set_exit_code(exit_code_of_failed_start(info.refusal().text));
    return fail(TASK_FAILED, info.refusal().text, now_ns);
  }
  note_container(*info);
  if (info->exit_code) {  // it has ended before this daemon began, or was killed while it was ready
    has_ended_ = true;
    note_exit(*info->exit_code, info->oom_killed);
  }
  watch(*info, Health::starting, now_ns, now_ns);
  phase_ = Phase::proving;
  if (!watch_) return serve(now_ns);
  if (has_ended_) return end_by_itself(now_ns);
  resume(now_ns);
}

// It is up: healthy, or nothing to be checked.
void TaskProgress::serve(std::int64_t now_ns) {
  phase_ = Phase::running;
  report(TASK_RUNNING, "started", now_ns);
  if (has_ended_) return end_by_itself(now_ns);  // it was quicker than the answer
  if (must_stop()) return begin_stop();
  out_.effects.push_back(Effect::serve);
  resume(now_ns);
}

void TaskProgress::begin_stop() {
  phase_ = Phase::draining;
  out_.effects.push_back(Effect::unserve);
}

void TaskProgress::unserved(std::int64_t now_ns) {
  if (phase_ != Phase::draining) return;
  if (has_ended_) return end_stopped({}, now_ns);
  phase_ = Phase::stopping;
  out_.effects.push_back(Effect::stop);
}

void TaskProgress::stopped(const Result<ContainerInfo>& info, std::int64_t now_ns) {
  if (phase_ != Phase::stopping) return;
  if (info && info->exit_code) note_exit(*info->exit_code, info->oom_killed);
  end_stopped(info ? std::string{} : info.refusal().text, now_ns);
}

void TaskProgress::end_stopped(const std::string& error, std::int64_t now_ns) {
  const bool unhealthy = watch_ && watch_->health() == Health::unhealthy;
  if (was_shut_down_ && !must_stop()) return end_by_itself(now_ns);
  if (must_stop() || !unhealthy) return end(TASK_SHUTDOWN, "shutdown", {error}, now_ns);
  std::string why = "dockerexec: unhealthy container";  // as Docker's agent words it
  if (status_.exit_code() != 0) why = fmt::format("task: non-zero exit ({}): {}", status_.exit_code(), why);
  end(TASK_FAILED, status_.state() < TASK_RUNNING ? "starting" : "started", {why, TaskStatus::UNHEALTHY}, now_ns);
}

void TaskProgress::exited(const ContainerExit& exit, std::int64_t now_ns) {
  has_ended_ = true;
  note_exit(exit.exit_code, exit.oom_killed);
  if (phase_ == Phase::proving || phase_ == Phase::running) end_by_itself(now_ns);
}

void TaskProgress::end_by_itself(std::int64_t now_ns) {
  if (must_stop()) return end(TASK_SHUTDOWN, "shutdown", {}, now_ns);
  const char* const step = status_.state() < TASK_RUNNING ? "starting" : "started";
  if (was_shut_down_) return end(TASK_FAILED, step, {kNodeShutDown}, now_ns);
  const int code = status_.exit_code();
  if (code == 0) return end(TASK_COMPLETE, "finished", {}, now_ns);
  const std::string why =
      fmt::format("task: non-zero exit ({}){}", code, status_.oom_killed() ? ": out of memory" : "");
  end(TASK_FAILED, step, {why, TaskStatus::NON_ZERO_EXIT}, now_ns);
}

void TaskProgress::removed(std::int64_t) {
  if (phase_ != Phase::removing) return;
  phase_ = Phase::gone;
}

void TaskProgress::remove_now() {
  phase_ = Phase::removing;
  out_.effects.push_back(Effect::remove);
}

void TaskProgress::fail(TaskState state, const std::string& error, std::int64_t now_ns) {
  end(state, state == TASK_REJECTED ? "preparing" : "starting", {error}, now_ns);
}

void TaskProgress::end(TaskState state, const char* message, const TaskError& error, std::int64_t now_ns) {
  if (phase_ == Phase::running) out_.effects.push_back(Effect::unserve);  // nobody waits for the answer
  // A container that was prepared has a monitor, a waiting first process and the task's secrets.
  const bool is_before_start = phase_ == Phase::attaching || phase_ == Phase::preparing || phase_ == Phase::ready;
  if (is_before_start && status_.has_container()) out_.effects.push_back(Effect::cancel);
  out_.effects.push_back(Effect::detach);  // the container stays for its logs, and needs no network
  watch_.reset();
  phase_ = Phase::ended;
  const bool evicted = state == TASK_SHUTDOWN && error.text.empty();  // then the log says why
  status_.set_error(evicted ? task_->status().error() : error.text);
  status_.set_reason(evicted ? task_->status().reason() : error.reason);
  status_.set_pid(0);
  report(state, message, now_ns);
  resume(now_ns);
}

void TaskProgress::report(TaskState state, const char* message, std::int64_t now_ns) {
  if (state < status_.state()) return;  // the log knows better: observed state only grows
  status_.set_state(state);
  status_.set_message(message);
  status_.set_at_ns(now_ns);
  out_.reports.push_back(status_);
}

void TaskProgress::note_container(const ContainerInfo& info) {
  status_.set_has_container(true);
  status_.set_container_id(info.container_id);
  status_.set_pid(info.pid);
  was_shut_down_ = info.was_shut_down;
}

void TaskProgress::note_exit(int exit_code, bool oom_killed) {
  status_.set_exit_code(exit_code);
  status_.set_oom_killed(oom_killed);
}

ProgressOutput TaskProgress::take_output() { return std::exchange(out_, {}); }

}  // namespace skein::plan
