#include "actors/agent/agent_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <set>

#include "actors/agent/runner_actor.h"
#include "actors/base/crash_loudly.h"
#include "events/domain/task_state.h"

namespace skein {
namespace {

// Each message of reports costs the managers flushes of their log. While so many tasks are being prepared, others will
// follow soon, so reports gather for longer. The end of a task does not wait.
constexpr std::size_t kBurstTasksMin = 8;
constexpr std::chrono::milliseconds kBurstReportDelay{100};  // as SwarmKit batches all reports
constexpr auto kNoFlushQueued = std::chrono::milliseconds::max();

struct AgentState {
  // Runners have timers and calls under way that would keep them: they end with the agent. Containers run on.
  ~AgentState() {
    for (const auto& [id, runner] : runners) caf::anon_send_exit(runner, caf::exit_reason::user_shutdown);
  }

  static inline const char* name = "agent";
  AgentArgs args;
  NodeSession session;                                       // empty: none has opened yet
  std::map<std::string, RunnerActor, std::less<>> runners;   // by task
  std::map<std::string, FoundContainer, std::less<>> found;  // not yet adopted
  std::map<std::string, TaskReport, std::less<>> newest;     // last report on each task
  std::vector<TaskReport> pending;                           // in the order they were observed
  std::set<std::string, std::less<>> named;                  // by the parts of a complete set so far
  // The leader counts an orphaned task as ended, although its container may still write to its volumes.
  std::map<std::string, std::string> running_orphans;      // by task: its service
  std::map<std::string, AssignedTaskPtr> after_orphans;    // by task; they have no runner yet
  std::set<std::string, std::less<>> preparing;            // tasks whose last report is before TASK_READY
  std::chrono::milliseconds flush_delay = kNoFlushQueued;  // the shortest one that was queued since the last flush
};

using AgentSelf = AgentActor::stateful_pointer<AgentState>;

void start_runner(AgentSelf self, AssignedTaskPtr task) {
  AgentState& state = self->state;
  std::optional<FoundContainer> found;
  if (const auto it = state.found.find(task->id()); it != state.found.end()) {
    found = std::move(it->second);
    state.found.erase(it);
  }
  const std::string id = task->id();
  state.runners[id] = spawn_runner(*self, {std::move(task), std::move(found), state.args.executor, state.args.mesh,
                                           state.args.world, RunnerParent{self}});
}

void note_if_running_orphan(AgentState& state, const AssignedTask& task) {
  if (task.status().state() != TASK_ORPHANED) return;
  const auto found = state.found.find(task.id());
  const auto last = state.newest.find(task.id());
  if ((found != state.found.end() && found->second.running) ||
      (last != state.newest.end() && !is_terminal(last->second.status().state())))
    state.running_orphans[task.id()] = task.service_id();
}

bool waits_for_orphan(const AgentState& state, const AssignedTask& task) {
  return task.status().state() <= TASK_ASSIGNED && is_runnable_desired(task.desired()) &&
         !task.spec().container().mounts().empty() && !state.found.contains(task.id()) &&
         std::ranges::any_of(state.running_orphans, [&](const auto& each) { return each.second == task.service_id(); });
}

void take(AgentSelf self, AssignedTaskPtr task) {
  AgentState& state = self->state;
  state.after_orphans.erase(task->id());
  if (const auto runner = state.runners.find(task->id()); runner != state.runners.end()) {
    self->send(runner->second, RunnerAssigned{std::move(task)});
  } else if (waits_for_orphan(state, *task)) {
    state.after_orphans.emplace(task->id(), task);
  } else {
    start_runner(self, std::move(task));
  }
}

void note_ended(AgentSelf self, const std::string& task_id) {
  if (self->state.running_orphans.erase(task_id) == 0) return;
  for (auto& [id, task] : std::exchange(self->state.after_orphans, {})) take(self, std::move(task));
}

void dismiss(AgentSelf self, const std::string& task_id) {
  self->state.after_orphans.erase(task_id);
  const auto runner = self->state.runners.find(task_id);
  if (runner != self->state.runners.end()) self->send(runner->second, RunnerDismissed{});
}

// Containers that no task of the complete set wants: left over from a task that was reaped while we were away.
void remove_unwanted(AgentSelf self) {
  for (const auto& [id, container] : std::exchange(self->state.found, {})) {
    spdlog::info("agent: removing a container whose task no longer exists container={:.12} task={}",
                 container.info.container_id, id);
    const auto removed = [mesh = self->state.args.mesh, task = container.task](const Result<ContainerInfo>& done) {
      if (!done) spdlog::warn("agent: cannot remove container task={} error={:?}", task.str(), done.refusal().text);
      caf::anon_send(mesh, MeshDetach{task});  // its sandbox was kept for it since the start
    };
    self->state.args.executor->remove(container.task, removed);
  }
}

void on_assignments(AgentSelf self, const Assignments& assignments) {
  for (const AssignedTask& task : assignments.update()) note_if_running_orphan(self->state, task);
  for (const AssignedTask& task : assignments.update()) take(self, std::make_shared<const AssignedTask>(task));
  for (const std::string& id : assignments.remove()) dismiss(self, id);
  if (!assignments.complete()) return;
  AgentState& state = self->state;
  for (const AssignedTask& task : assignments.update()) state.named.insert(task.id());
  if (assignments.more()) return;
  for (const auto& [id, runner] : state.runners)
    if (!state.named.contains(id)) dismiss(self, id);
  std::erase_if(state.after_orphans, [&](const auto& each) { return !state.named.contains(each.first); });
  state.named.clear();
  remove_unwanted(self);
}

void flush(AgentSelf self) {
  AgentState& state = self->state;
  state.flush_delay = kNoFlushQueued;
  if (!state.session || state.pending.empty()) return;
  self->send(state.session, Reports{std::make_shared<const std::vector<TaskReport>>(std::exchange(state.pending, {}))});
}

bool has_run(const TaskStatus& status) {
  return status.state() == TASK_RUNNING || status.state() == TASK_COMPLETE || status.state() == TASK_FAILED;
}

void on_report(AgentSelf self, const RunnerReport& report) {
  AgentState& state = self->state;
  bool has_ended = false;
  for (const TaskStatus& status : report.statuses) {
    TaskReport told;
    told.set_task_id(report.task_id);
    *told.mutable_status() = status;
    if (status.state() == TASK_FAILED && report.failure) *told.mutable_failure() = *report.failure;
    if (report.image && has_run(status)) *told.mutable_image() = *report.image;
    if (state.session) state.pending.push_back(told);  // else told when one opens
    state.newest[report.task_id] = std::move(told);
    if (status.state() < TASK_READY)
      state.preparing.insert(report.task_id);
    else
      state.preparing.erase(report.task_id);
    has_ended = is_terminal(status.state());
    if (has_ended) note_ended(self, report.task_id);
  }
  const auto delay = !has_ended && state.preparing.size() >= kBurstTasksMin ? kBurstReportDelay : kReportDelay;
  if (!state.session || delay >= state.flush_delay) return;
  state.flush_delay = delay;
  self->delayed_send(self, delay, FlushReports{});
}

void on_session(AgentSelf self, const SessionOpened& opened) {
  AgentState& state = self->state;
  state.session = opened.session;
  state.named.clear();
  state.pending.clear();
  for (const auto& [id, report] : state.newest) state.pending.push_back(report);
  flush(self);
}

// It may have no runner yet: found at the start, and no leader has said what is wanted.
void on_exited(AgentSelf self, const ContainerExited& exited) {
  AgentState& state = self->state;
  const ContainerExit& exit = exited.exit;
  if (const auto runner = state.runners.find(exit.task.str()); runner != state.runners.end())
    return self->send(runner->second, exited);
  const auto found = state.found.find(exit.task.str());
  if (found == state.found.end()) return;
  found->second.running = false;
  found->second.exit_code = exit.exit_code;
  found->second.oom_killed = exit.oom_killed;
  found->second.failure = exit.failure;
}

AgentActor::behavior_type agent(AgentSelf self, const AgentArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  for (const FoundContainer& found : args.found) self->state.found[found.task.str()] = found;
  self->state.args.found.clear();
  return {
      [self](const SessionOpened& opened) { on_session(self, opened); },
      [self](const AssignmentsFor& message) { on_assignments(self, *message.assignments); },
      [self](FlushReports) { flush(self); },
      [self](const RunnerReport& report) { on_report(self, report); },
      [self](const RunnerGone& gone) {
        self->state.runners.erase(gone.task_id);
        self->state.newest.erase(gone.task_id);
        self->state.preparing.erase(gone.task_id);
      },
      [self](const ContainerExited& exited) { on_exited(self, exited); },
  };
}

}  // namespace

AgentActor spawn_agent(caf::actor_system& system, AgentArgs args) { return system.spawn(agent, std::move(args)); }

}  // namespace skein
