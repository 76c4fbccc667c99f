#include "actors/leader/service_actor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/local_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <optional>
#include <utility>

#include "actors/base/aggregate_pool.h"
#include "actors/base/aggregate_writer.h"
#include "actors/base/crash_loudly.h"
#include "actors/base/deadline.h"
#include "actors/base/origin.h"
#include "actors/base/passivation.h"
#include "actors/leader/desire_order.h"
#include "actors/plan/service/canary_watch.h"
#include "actors/plan/service/cause_memory.h"
#include "actors/plan/service/dirty.h"
#include "actors/plan/service/reconcile.h"
#include "actors/plan/service/roll_out.h"
#include "actors/plan/service/slot_planner.h"
#include "actors/plan/service/task_batches.h"
#include "actors/ports/refused_outcome.h"
#include "events/base/id_map.h"
#include "events/domain/canary.h"
#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/task.h"

namespace skein {
namespace {

constexpr const char* kNodeIsSilent = "the node of a new task does not report";

struct Member {
  TaskPtr task;
  SpecPtr spec;
};

struct ServiceState {
  static inline const char* name = "service";
  ServiceArgs args;
  std::optional<AggregateWriter<Service>> writer;
  IdMap<Member> tasks;
  std::optional<plan::SlotPlanner> slots;      // points into `tasks`
  std::uint64_t planned_revision = 0;          // of the service, at the last plan; 0: all tasks have changed since
  std::optional<AggregatePool<Task>> streams;  // of tasks with something to do
  IdMap<TaskState> asked_for;                  // changes of the desired state under way
  std::size_t removals_under_way = 0;          // among those
  std::size_t creations_under_way = 0;         // records of new tasks
  bool progress_under_way = false;
  bool removed = false;
  bool reconcile_queued = false;
  bool calm = false;        // nothing is to be planned while tasks only come up
  Passivation passivation;  // of its tasks
  Deadline next_look;
  bool has_timer = false;  // the last plan has left something for later
  plan::CauseMemory memory;
  plan::SpecVerdicts verdicts;
  std::unique_ptr<plan::CanaryWatch> watch;  // while its canary is active
};

using ServiceSelf = ServiceActor::stateful_pointer<ServiceState>;

Origin origin_for(ServiceSelf self, const plan::DecisionCause& cause) {
  return own_origin("orchestrator", self->state.args.node_id, cause);
}

void queue_reconcile(ServiceSelf self) {
  if (self->state.reconcile_queued) return;
  self->state.reconcile_queued = true;
  self->send(self->state.args.turns, WantTurn{ServiceActor{self}});
}

std::int64_t timer_clock_ns(ServiceSelf self) {
  return std::chrono::nanoseconds{self->clock().now().time_since_epoch()}.count();
}

void arm_timer(ServiceSelf self) {
  if (const auto timer = self->state.next_look.take_timer())
    self->delayed_send(self, std::chrono::nanoseconds{std::max<std::int64_t>(0, timer->at_ns - timer_clock_ns(self))},
                       ReconcileNow{timer->number});
}

// `at_ns`: by the cluster's clock; 0: never.
void arm(ServiceSelf self, std::int64_t at_ns) {
  if (at_ns == 0) return self->state.next_look.set(std::nullopt);
  const std::int64_t wait_ns = at_ns - self->state.args.world->clock->now().ns;
  self->state.next_look.set(timer_clock_ns(self) + wait_ns);
  arm_timer(self);
}

// The next look after something this service proposed has ended: at once, or later if it was refused (a full disk).
void look_after(ServiceSelf self, const Outcome& outcome) {
  if (outcome.code() == 0) return queue_reconcile(self);
  arm(self, self->state.args.world->clock->now().ns + kRefusedWait_ns);
}

void forget_slots(ServiceState& state) {
  state.slots.reset();
  state.verdicts = {};
  state.planned_revision = 0;
}

// ---- at rest -------------------------------------------------------------------------------------------------------

// Does `act` now, or, if the service is at rest, when it has its tasks again and has done what came before.
template <class Act>
void with_tasks(ServiceSelf self, Act act) {
  ServiceState& state = self->state;
  if (!state.passivation.act(std::move(act))) return;
  state.args.read([me = ServiceActor{self}, id = state.args.id](const View& view) {
    TasksRead read;
    for (TaskPtr& task : view.tasks_of_service(id)) {
      SpecPtr spec = view.spec_of(*task);
      read.tasks.emplace_back(std::move(task), std::move(spec));
    }
    caf::anon_send(me, std::move(read));
  });
}

void on_tasks_read(ServiceSelf self, const TasksRead& read) {
  ServiceState& state = self->state;
  state.passivation.activate([&] {
    for (const auto& [task, spec] : read.tasks) state.tasks[task->id()] = {task, spec};
  });
  queue_reconcile(self);
}

void queue_passivation(ServiceSelf self) {
  Passivation& passivation = self->state.passivation;
  if (const auto delay = passivation.begin_look(*self->state.args.world->clock))
    self->delayed_send(self, *delay, PassivateIfQuiet{passivation.activity()});
}

// Has everybody come as far as is wanted?
bool settled(const Task& task) { return plan::ended(task) || task.status().state() == task.desired(); }

void passivate_if_quiet(ServiceSelf self, const PassivateIfQuiet& quiet) {
  ServiceState& state = self->state;
  const bool is_quiet = state.passivation.end_look(quiet.activity);
  if (state.passivation.is_passive() || state.removed) return;
  if (!is_quiet) return queue_passivation(self);
  const bool busy = !state.streams->all_passivated() || !state.asked_for.empty() || state.creations_under_way > 0 ||
                    state.progress_under_way || state.reconcile_queued;
  if (busy) return queue_passivation(self);
  const auto unsettled = [](const auto& item) { return !settled(*item.second.task); };
  if (std::any_of(state.tasks.begin(), state.tasks.end(), unsettled)) return;  // the look after their change asks again
  forget_slots(state);
  state.tasks.clear();
  if (!state.has_timer && !plan::is_rolling(*state.writer->state())) state.memory.clear();
  state.streams->release_spares();
  state.passivation.passivate();
}

// ---- tasks ---------------------------------------------------------------------------------------------------------

void ask_task(ServiceSelf self, const std::string& task_id, Ask<Task> ask) {
  ServiceState& state = self->state;
  const auto member = state.tasks.find(task_id);
  if (member == state.tasks.end()) {
    if (ask.reply) ask.reply(refused(ask.origin.command_id(), {Errc::not_found, "task " + task_id + " not found"}));
    return;
  }
  state.streams->ask(task_id, member->second.task, std::move(ask));
}

void desire(ServiceSelf self, const plan::DesiredChange& change) {
  ServiceState& state = self->state;
  TaskState& asked = state.asked_for[change.task_id];
  if (asked >= change.desired) return;
  asked = change.desired;
  if (asked == TASK_REMOVE) ++state.removals_under_way;
  ask_task(
      self, change.task_id,
      ask_for_desire(ServiceActor{self}, std::make_shared<const DesireOrder>(DesireOrder{change, state.args.node_id})));
}

void end_desire(ServiceState& state, const TaskChanged& changed) {
  const auto asked = state.asked_for.find(changed.task->id());
  if (asked == state.asked_for.end() || (!changed.removed && changed.task->desired() < asked->second)) return;
  if (asked->second == TASK_REMOVE) --state.removals_under_way;
  state.asked_for.erase(asked);
}

// ---- the service itself --------------------------------------------------------------------------------------------

void ask_self(ServiceSelf self, const plan::DecisionCause& cause,
              std::function<Result<Decision>(const Service&, const DecideContext&)> decide, Reply reply) {
  self->state.writer->take(self, Ask<Service>{std::move(decide), origin_for(self, cause), std::move(reply)});
}

// Decides only if the nodes report at present, because the log may still show a task as running that has failed on a
// silent node. Otherwise it is refused as unavailable, and planned again.
void ask_self_if_reported(ServiceSelf self, std::set<std::string> node_ids, const plan::DecisionCause& cause,
                          std::function<Result<Decision>(const Service&, const DecideContext&)> decide, Reply reply) {
  if (node_ids.empty() || !self->state.args.ask_reported)
    return ask_self(self, cause, std::move(decide), std::move(reply));
  Ask<Service> ask{std::move(decide), origin_for(self, cause), std::move(reply)};
  auto answer = [me = ServiceActor{self}, ask = std::move(ask)](bool have_reported) mutable {
    if (!have_reported)
      ask.decide = [](const Service&, const DecideContext&) {
        return Refusal{Errc::unavailable, kNodeIsSilent, Detail::node_is_silent};
      };
    caf::anon_send(me, std::move(ask));
  };
  self->state.args.ask_reported(std::move(node_ids), std::move(answer));
}

// One record of new tasks. Decided on the spec they were planned for, or not at all.
void create_tasks(ServiceSelf self, plan::TaskBatch batch) {
  ++self->state.creations_under_way;
  const std::uint64_t version = self->state.writer->state()->spec_version();
  const std::uint64_t run = self->state.writer->state()->job_status().iteration();  // of a job
  auto decide = [new_tasks = std::move(batch.tasks), version, run](const Service& service,
                                                                   const DecideContext& context) -> Result<Decision> {
    Decision decision;
    if (service.spec_version() != version || service.job_status().iteration() != run) return decision;
    for (const plan::NewTask& task : new_tasks)
      decision.events.push_back(task::created(TaskId{random_id(context.rng)}, plan::creation_of(service, task)));
    return decision;
  };
  ask_self(self, batch.cause, std::move(decide),
           [self](const Outcome& outcome) {  // answered on this actor's own thread
             --self->state.creations_under_way;
             look_after(self, outcome);
           });
}

void log_progress(ServiceSelf self, const UpdateStatus& status, const plan::DecisionCause& cause,
                  std::set<std::string> reporting_nodes = {}) {
  self->state.progress_under_way = true;
  const std::uint64_t version = self->state.writer->state()->spec_version();
  auto decide = [status, version](const Service& service, const DecideContext&) -> Result<Decision> {
    if (service.spec_version() != version) return Decision{};  // it tells of a spec that is not the newest any more
    return service::progress(service, status);
  };
  ask_self_if_reported(self, std::move(reporting_nodes), cause, std::move(decide), [self](const Outcome& outcome) {
    if (outcome.code() != 0 && detail_of(outcome) != Detail::node_is_silent)
      spdlog::warn("services: cannot record update progress, retrying service={} error={:?}", self->state.args.id,
                   outcome.text());
    self->state.progress_under_way = false;
    look_after(self, outcome);
  });
}

// The previous spec may want other ports and addresses than the one that failed: those leadership chooses.
void roll_back(ServiceSelf self, const UpdateStatus& status, const plan::DecisionCause& cause) {
  ServiceState& state = self->state;
  state.progress_under_way = true;
  const auto reply = [me = ServiceActor{self}](const Outcome& outcome) { caf::anon_send(me, RollBackEnded{outcome}); };
  self->send(state.args.parent, RollBack{state.args.id, state.writer->state()->spec_version(), status.message(),
                                         origin_for(self, cause), reply});
}

// If there is no way back (somebody else has its port by now) the update stays where it is, and says so.
void on_rolled_back(ServiceSelf self, const Outcome& outcome) {
  self->state.progress_under_way = false;
  if (outcome.code() == 0 || is_passing_refusal(outcome) || self->state.removed) return look_after(self, outcome);
  UpdateStatus status = self->state.writer->state()->update_status();
  status.set_state(UpdateStatus::PAUSED);
  status.set_message("update paused because it cannot be rolled back: " + outcome.text());
  status.clear_failed_task();
  log_progress(self, status, plan::next_step(self->state.writer->state()->revision()));
}

// A job whose time has come.
void run_on_schedule(ServiceSelf self, std::int64_t due_at_ns) {
  if (due_at_ns == 0 || self->state.progress_under_way || self->state.args.world->drill_since() != 0) return;
  self->state.progress_under_way = true;
  ask_self(
      self, {Cause::SCHEDULE},
      [due_at_ns](const Service& job, const DecideContext&) { return service::run_on_schedule(job, due_at_ns); },
      [self](const Outcome& outcome) {
        self->state.progress_under_way = false;
        look_after(self, outcome);
      });
}

// ---- its canary ----------------------------------------------------------------------------------------------------

std::vector<const Node*> all_nodes(const ServiceState& state) {
  std::vector<const Node*> nodes;
  state.args.nodes->each([&](const NodePtr& node) { nodes.push_back(node.get()); });
  return nodes;
}

plan::CanaryWatch* watch_canary(ServiceState& state) {
  const Service& service = *state.writer->state();
  if (!service.canary().active()) {
    state.watch.reset();
    return nullptr;
  }
  const bool is_new = !state.watch;
  if (is_new) state.watch = std::make_unique<plan::CanaryWatch>();
  state.watch->follow(service, state.args.world->clock->now().ns);
  if (is_new) state.watch->expect_entry_nodes(service, all_nodes(state));
  return state.watch.get();
}

void log_canary(ServiceSelf self, const Canary& next, const plan::DecisionCause& cause,
                std::set<std::string> reporting_nodes) {
  self->state.progress_under_way = true;
  ask_self_if_reported(
      self, std::move(reporting_nodes), cause,
      [next](const Service& service, const DecideContext&) { return canary::progress(service, next); },
      [self](const Outcome& outcome) {
        self->state.progress_under_way = false;
        look_after(self, outcome);
      });
}

void on_traffic(ServiceSelf self, const TrafficCounted& counted) {
  ServiceState& state = self->state;
  plan::CanaryWatch* watch = watch_canary(state);
  if (watch == nullptr) return;
  watch->on_report(counted.node_name);
  watch->set_usual(counted.usual_requests, counted.usual_failed);
  for (const TaskTraffic& traffic : counted.tasks)
    if (const auto member = state.tasks.find(traffic.task_id()); member != state.tasks.end())
      watch->count(*state.writer->state(), {member->second.task.get(), member->second.spec.get()}, traffic);
  if (watch->figures().failed() > 0 || state.writer->state()->canary().phase() == Canary::WAITING)
    queue_reconcile(self);
}

// ---- reconciling ---------------------------------------------------------------------------------------------------

std::vector<plan::TaskWithSpec> all_tasks(const ServiceState& state) {
  std::vector<plan::TaskWithSpec> tasks;
  tasks.reserve(state.tasks.size());
  for (const auto& [id, member] : state.tasks) tasks.push_back({member.task.get(), member.spec.get()});
  return tasks;
}

// Without the tasks, and without the nodes for a global service.
plan::ReconcileInput look(ServiceSelf self) {
  ServiceState& state = self->state;
  plan::ReconcileInput input;
  input.service = state.removed ? nullptr : state.writer->state().get();
  input.find_node = [&nodes = *state.args.nodes](std::string_view id) -> const Node* { return nodes.find(id).get(); };
  if (input.service != nullptr && service::is_rebalanced(input.service->spec())) input.nodes = all_nodes(state);
  input.now_ns = state.args.world->clock->now().ns;
  input.memory = &state.memory;
  input.verdicts = &state.verdicts;
  input.watch = watch_canary(state);
  return input;
}

// The slots are indexed only for the second plan of a service's revision: many changes need just one.
plan::ReconcilePlan next_plan(ServiceSelf self) {
  ServiceState& state = self->state;
  plan::ReconcileInput input = look(self);
  const bool is_global = input.service != nullptr && service::is_global(input.service->spec());
  if (input.service == nullptr || !plan::SlotPlanner::suits(*input.service) ||
      std::exchange(state.planned_revision, input.service->revision()) != input.service->revision()) {
    state.slots.reset();
  } else {
    if (!state.slots)
      state.slots.emplace(*input.service, all_tasks(state), is_global ? all_nodes(state) : std::vector<const Node*>{});
    if (std::optional<plan::ReconcilePlan> plan = state.slots->plan(input)) return *std::move(plan);
  }
  input.tasks = all_tasks(state);
  if (is_global) input.nodes = all_nodes(state);
  return plan::reconcile(input);
}

void carry_out(ServiceSelf self, plan::ReconcilePlan plan) {
  arm(self, plan.look_again_at_ns);  // first, because a step that is refused at once sets another time
  for (plan::TaskBatch& batch : plan::in_batches(std::move(plan.new_tasks))) create_tasks(self, std::move(batch));
  for (const plan::DesiredChange& change : plan.desired_changes) desire(self, change);
  if (plan.progress && !self->state.progress_under_way) {
    if (plan.roll_back)
      roll_back(self, *plan.progress, plan.progress_cause);
    else
      log_progress(self, *plan.progress, plan.progress_cause, plan.needs_reports_of);
  }
  if (plan.canary) log_canary(self, *plan.canary, plan.progress_cause, plan.needs_reports_of);
  run_on_schedule(self, plan.job_due_at_ns);
}

void reconcile(ServiceSelf self, const ReconcileNow& now) {
  ServiceState& state = self->state;
  if (now.generation == 0) state.reconcile_queued = false;
  if (state.removed && state.tasks.empty()) {
    self->send(state.args.parent, ServiceGone{state.args.id});
    return;
  }
  if (state.creations_under_way > 0 || state.progress_under_way) return;  // its end asks for another look
  if (state.removals_under_way > 0) return;  // a plan that does not see them could remove further slots
  plan::ReconcilePlan plan = next_plan(self);
  state.calm = plan.calm;
  state.has_timer = plan.look_again_at_ns != 0;
  if (plan.new_tasks.empty() && plan.desired_changes.empty() && !plan.progress && plan.look_again_at_ns == 0 &&
      !state.watch)
    queue_passivation(self);
  carry_out(self, std::move(plan));
}

// ---- following -----------------------------------------------------------------------------------------------------

void on_task(ServiceSelf self, const TaskChanged& changed) {
  ServiceState& state = self->state;
  const Task& task = *changed.task;
  const auto known = state.tasks.find(task.id());
  if (known != state.tasks.end() && known->second.task->revision() > task.revision()) return;  // read since
  const bool came_up = known != state.tasks.end() && !changed.removed && plan::only_came_up(*known->second.task, task);
  if (state.slots && known != state.tasks.end()) state.slots->remove(*known->second.task);
  if (state.slots && !changed.removed) state.slots->add({&task, changed.spec.get()});
  if (changed.removed) {
    state.memory.task_removed(task.id());
    state.tasks.erase(task.id());
  } else {
    state.memory.task_changed(known == state.tasks.end() ? nullptr : known->second.task.get(), task);
    state.tasks[task.id()] = {changed.task, changed.spec};
  }
  end_desire(state, changed);
  if (!state.calm || !came_up) return queue_reconcile(self);
  queue_passivation(self);
}

// What its stream is after its end: whatever still waits to be decided finds no service.
ServicePtr gone(const std::string& id) {
  auto service = std::make_shared<Service>();
  service->set_id(id);
  return service;
}

void on_service(ServiceSelf self, const StateChanged<Service>& changed) {
  if (changed.removed)
    self->state.memory.service_removed(changed.index);
  else
    self->state.memory.service_changed(self->state.writer->state(), changed.state->revision());
  forget_slots(self->state);
  self->state.removed = changed.removed;
  self->state.writer->changed(changed.removed ? gone(changed.state->id()) : changed.state);
  queue_reconcile(self);
}

void on_nodes(ServiceSelf self, const NodesChanged& changed) {
  const std::shared_ptr<const NodeTable> before = std::exchange(self->state.args.nodes, changed.nodes);
  if (changed.changed.empty()) return;  // only nodes without its tasks have changed
  if (self->state.slots) self->state.slots->node_changed(changed.changed);
  self->state.memory.node_changed(changed.changed, before->find(changed.changed), changed.index);
  with_tasks(self, [self] { queue_reconcile(self); });
}

void start(ServiceSelf self, const ServiceArgs& args) {
  ServiceState& state = self->state;
  state.args = args;
  state.removed = args.service == nullptr;
  const ServicePtr service = args.service ? args.service : gone(args.id);
  state.writer.emplace(args.log, args.world, service);
  state.streams.emplace(*self, PassivationSink{self}, args.spares);
  if (args.is_new) state.memory.service_changed(nullptr, service->revision());
  for (const auto& [task, spec] : args.tasks) state.tasks[task->id()] = {task, spec};
  state.args.tasks.clear();
  state.args.tasks.shrink_to_fit();
  queue_reconcile(self);
}

ServiceActor::behavior_type service_behavior(ServiceSelf self, const ServiceArgs& args) {
  crash_loudly(self);
  start(self, args);
  return {
      [self](const Ask<Service>& ask) { self->state.writer->take(self, ask); },
      [self](const StateChanged<Service>& changed) { on_service(self, changed); },
      [self](const TaskChanged& changed) { with_tasks(self, [self, changed] { on_task(self, changed); }); },
      [self](const NodesChanged& changed) { on_nodes(self, changed); },
      [self](AskTask& ask) {
        with_tasks(self,
                   [self, kept = std::move(ask)]() mutable { ask_task(self, kept.task_id, std::move(kept.ask)); });
      },
      [self](const ReconcileNow& now) {
        if (now.generation != 0 && !self->state.next_look.fired(now.generation)) return arm_timer(self);
        with_tasks(self, [self, now] { reconcile(self, now); });
      },
      [self](const TasksRead& read) { on_tasks_read(self, read); },
      [self](const PassivateIfQuiet& quiet) { passivate_if_quiet(self, quiet); },
      [self](const Passivated& actor) { self->state.streams->passivated(actor); },
      [self](const RollBackEnded& ended) { on_rolled_back(self, ended.outcome); },
      [self](const TrafficCounted& counted) { with_tasks(self, [self, counted] { on_traffic(self, counted); }); },
      [self](const ProposalResult& result) { self->state.writer->result(self, result); },
  };
}

}  // namespace

ServiceActor spawn_service(caf::local_actor& parent, ServiceArgs args) {
  return parent.spawn(service_behavior, std::move(args));
}

}  // namespace skein
