#include "actors/leader/scheduler_actor.h"

#include <algorithm>
#include <caf/local_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/base/aggregate_writer.h"
#include "actors/base/crash_loudly.h"
#include "actors/base/each_record.h"
#include "actors/base/origin.h"
#include "actors/leader/volume_plan_runner.h"
#include "actors/plan/network/attachments.h"
#include "actors/plan/placement/place.h"
#include "actors/plan/placement/place_with_volumes.h"
#include "actors/plan/service/restart_order.h"
#include "actors/plan/service/start_order.h"
#include "actors/plan/service/wait_causes.h"
#include "events/base/id_map.h"
#include "events/domain/spec/skein_labels.h"
#include "events/domain/task.h"
#include "events/domain/task_state.h"

namespace skein {
namespace {

// What found no node is tried again when room may have come up, but not more often than this.
constexpr std::chrono::milliseconds kTryAgainDelay{50};
// A retry visits all waiting tasks, so its delay grows with their number.
constexpr std::chrono::microseconds kTryAgainDelayPerTask{25};
constexpr std::chrono::seconds kTryAgainDelayMax{2};  // less than the quiet time that ends a rehearsed failure
constexpr std::chrono::seconds kLogHomesAgain{5};     // after a refusal, as by a full disk

struct SchedulerState {
  static inline const char* name = "scheduler";
  SchedulerArgs args;
  plan::Placer placer;
  plan::VolumeHomes volumes{[this](std::string_view id) { return placer.node(id); }};
  std::optional<VolumePlanRunner> copied_volumes;
  plan::WaitCauses causes;
  IdMap<NodePtr> nodes;
  bool has_cluster = false;
  bool logs_homes = false;                  // a proposal is under way, or a timer for the next one is armed
  IdMap<plan::WaitingTask> fresh;           // not yet tried
  IdMap<plan::WaitingTask> held;            // found no node so far
  IdMap<plan::WaitingTask> early;           // wait for other services to be up
  IdMap<plan::WaitingTask> on_networks;     // being assigned by the networks actor
  StringMap<std::string> proposed_reasons;  // the last one of each task that waits
  std::function<void(std::function<void(const View&)>)> read;
  plan::SessionTimes sessions;
  IdSet without_addresses;     // services whose networks were full, since all held tasks were last tried
  bool has_withdrawn = false;  // such a task has given its place back, which another may take
  bool place_queued = false;
  bool again_queued = false;
  bool order_queued = false;
};

using SchedulerSelf = SchedulerActor::stateful_pointer<SchedulerState>;

void queue_place(SchedulerSelf self) {
  if (self->state.place_queued) return;
  self->state.place_queued = true;
  self->delayed_send(self, kPlaceDelay, PlaceNow{false});
}

std::chrono::microseconds try_again_delay(std::size_t waiting) {
  return std::clamp<std::chrono::microseconds>(kTryAgainDelayPerTask * waiting, kTryAgainDelay, kTryAgainDelayMax);
}

void queue_again(SchedulerSelf self) {
  if (self->state.again_queued || self->state.held.empty()) return;
  self->state.again_queued = true;
  self->delayed_send(self, try_again_delay(self->state.held.size()), PlaceNow{true});
}

void queue_order(SchedulerSelf self) {
  if (self->state.order_queued || self->state.early.empty()) return;
  self->state.order_queued = true;
  self->delayed_send(self, try_again_delay(self->state.early.size()), LookAtStartOrder{});
}

// One proposal at a time; its outcome starts the next.
void log_homes(SchedulerSelf self) {
  SchedulerState& state = self->state;
  if (!state.volumes.has_changes() || std::exchange(state.logs_homes, true)) return;
  plan::VolumeHomes::Changes changes = state.volumes.changes();
  const std::uint64_t cause = changes.seen.empty() ? 0 : changes.seen.front().index();
  auto decide = [changes = std::move(changes)](const Storage& storage, const DecideContext&) -> Result<Decision> {
    return volume_homes::record(storage, changes.seen, changes.forget);
  };
  auto reply = [me = SchedulerActor{self}](const Outcome& outcome) {
    caf::anon_send(me, HomesLogged{outcome.code() != 0 || outcome.index() == 0});
  };
  self->send(state.args.leadership,
             ask_object<Storage>(Aggregate::storage, {},
                                 {std::move(decide), own_origin("scheduler", state.args.node_id, cause), reply}));
}

void on_homes_logged(SchedulerSelf self, HomesLogged logged) {
  if (logged.failed) return self->delayed_send(self, kLogHomesAgain, HomesLogged{});
  self->state.logs_homes = false;
  log_homes(self);
}

void on_cluster(SchedulerSelf self, const ClusterPtr& cluster) {
  if (!cluster) return;
  self->state.has_cluster = true;
  self->state.volumes.set_cluster(cluster);
  self->state.copied_volumes->set_cluster(cluster);
  queue_again(self);
}

void on_storage(SchedulerSelf self, const StoragePtr& storage) {
  self->state.volumes.set_storage(storage);
  self->state.copied_volumes->set_storage(storage);
  self->state.causes.storage_changed(*storage);
  queue_again(self);
}

// Its service names others that are to be up before its tasks start.
bool waits_for_others(const SpecPtr& spec) { return !service::depends_on(spec->spec()).empty(); }

bool waits(const Task& task) { return task.status().state() == TASK_PENDING && task.desired() <= TASK_COMPLETE; }

// Its node is at it, and all is well: the room that it holds was counted when it was assigned.
bool has_begun(const Task& task) {
  return task.status().state() > TASK_ASSIGNED && task.status().state() <= TASK_RUNNING &&
         is_runnable_desired(task.desired());
}

void on_task(SchedulerSelf self, const TaskChanged& changed) {
  SchedulerState& state = self->state;
  const Task& task = *changed.task;
  const Node* held_on = state.held.empty() ? nullptr : state.placer.node_of(task.id());
  if (changed.removed) {
    state.placer.task_gone(task.id());
  } else {
    state.placer.set_task(task, changed.spec);
  }
  if (held_on != nullptr && !state.placer.has_placed(task.id()))
    state.causes.room_freed(held_on->id(), changed.spec, task.revision());
  if (!changed.removed && waits(task)) {
    const auto held = state.held.find(task.id());
    if (held != state.held.end()) {
      held->second = {changed.task, changed.spec};
      queue_order(self);  // an optional dependency that finds no node is not waited for
    } else if (!state.fresh.contains(task.id()) && waits_for_others(changed.spec)) {
      const bool fresh = state.early.insert_or_assign(task.id(), plan::WaitingTask{changed.task, changed.spec}).second;
      if (fresh) queue_order(self);
    } else {
      state.fresh[task.id()] = {changed.task, changed.spec};
      queue_place(self);
      queue_order(self);  // it may be of a service that others wait for
    }
    return;
  }
  state.fresh.erase(task.id());
  state.held.erase(task.id());
  state.on_networks.erase(task.id());
  state.early.erase(task.id());
  state.proposed_reasons.erase(task.id());
  state.causes.forget(task.id());
  if (changed.removed || task.status().state() >= TASK_RUNNING) queue_order(self);  // what others wait for may be up
  if (changed.removed || task.status().state() > TASK_RUNNING) queue_again(self);   // it may have made room
}

void on_node(SchedulerSelf self, const std::string& id, const NodePtr& node) {  // null: it was removed
  SchedulerState& state = self->state;
  state.causes.node_changed(std::exchange(state.nodes[id], node), node);
  if (node) {
    state.placer.upsert_node(node);
  } else {
    state.placer.remove_node(id);
    state.sessions.erase(id);
    state.nodes.erase(id);
  }
  state.volumes.set_node(id, state.placer.node(id));
  state.copied_volumes->planner().set_node(id);
  queue_again(self);
}

void ask(SchedulerSelf self, const plan::WaitingTask& waiting, const plan::DecisionCause& cause,
         std::function<Result<Decision>(const Task&, const DecideContext&)> decide) {
  self->send(self->state.args.router,
             AskTask{waiting.task->service_id(),
                     waiting.task->id(),
                     {std::move(decide), own_origin("scheduler", self->state.args.node_id, cause), {}}});
}

void hold_back(SchedulerSelf self, const plan::WaitingTask& waiting, const TaskError& why) {
  std::string& proposed = self->state.proposed_reasons[waiting.task->id()];
  if (proposed == why.text && waiting.task->status().error() == why.text) return;  // logged, and no other is on its way
  proposed = why.text;
  ask(self, waiting, plan::next_step(waiting.task->revision()),
      [why](const Task& task, const DecideContext&) { return task::hold_back(task, why); });
}

void assign(SchedulerSelf self, const plan::WaitingTask& waiting, const plan::Placed& placed) {
  SchedulerState& state = self->state;
  const plan::DecisionCause cause = state.causes.of(waiting, placed.node_id);
  state.causes.forget(placed.task_id);
  state.proposed_reasons.erase(placed.task_id);
  if (plan::needs_networks(waiting.spec->spec())) {
    state.on_networks[placed.task_id] = waiting;
    return self->send(state.args.networks,
                      AssignOnNetworks{waiting.task, waiting.spec, placed.node_id, placed.generic,
                                       PlacementSource{self}, own_origin("scheduler", state.args.node_id, cause)});
  }
  ask(self, waiting, cause,
      [node = NodeId{placed.node_id}, items = placed.generic](const Task& task, const DecideContext&) {
        return task::assign(task, node, {}, items);
      });
}

void on_no_address(SchedulerSelf self, const NoAddress& message) {
  SchedulerState& state = self->state;
  const auto waiting = state.on_networks.find(message.task_id);
  if (waiting == state.on_networks.end()) return;  // it was stopped meanwhile
  state.placer.withdraw(message.task_id);
  state.without_addresses.insert(waiting->second.task->service_id());
  state.held[message.task_id] = std::move(waiting->second);
  state.on_networks.erase(waiting);
  state.has_withdrawn = true;
  queue_place(self);
}

// Tasks without an address are left out, because they would take the same places again.
void retry_after_withdrawal(SchedulerState& state) {
  std::erase_if(state.held, [&state](const auto& each) {
    if (state.without_addresses.contains(each.second.task->service_id())) return false;
    state.fresh.insert(each);
    return true;
  });
}

void carry_out(SchedulerSelf self, const plan::Placements& placements, bool follow_volumes) {
  SchedulerState& state = self->state;
  for (const plan::Placed& placed : placements.placed) assign(self, state.fresh.at(placed.task_id), placed);
  for (const plan::HeldBack& held : placements.held_back) {
    const plan::WaitingTask& waiting = state.fresh.at(held.task_id);
    hold_back(self, waiting, {held.reason, held.code});
    state.causes.held_back(held.task_id, follow_volumes);
    state.held[held.task_id] = waiting;
  }
}

// False: no drill, no volume of the driver `skein` and no move decides about the task.
bool place_as_directed(SchedulerState& state, const plan::WaitingTask& waiting, WallTime now, plan::Placements& out) {
  const std::string& id = waiting.task->id();
  if (state.placer.has_placed(id)) return false;
  if (state.args.world->drill_since() != 0 && service::cron_of(waiting.spec->spec())) {
    out.held_back.push_back({id, "a drill runs no cron job"});
    return true;
  }
  const plan::VolumeVerdict verdict = state.copied_volumes->planner().verdict(waiting, now.ns);
  if (verdict.is_outdated) state.copied_volumes->stop({waiting.task, verdict.cause});
  if (verdict.cause.kind != Cause::UNKNOWN) state.causes.released(id, verdict.cause);
  if (!verdict.reason.empty()) out.held_back.push_back({id, verdict.reason, verdict.code});
  if (!verdict.node.empty()) state.placer.place_on(waiting, verdict.node, out);
  return !verdict.reason.empty() || !verdict.node.empty();
}

void place(SchedulerSelf self, const PlaceNow& now) {
  SchedulerState& state = self->state;
  (now.again ? state.again_queued : state.place_queued) = false;
  if (now.again) {
    state.fresh.merge(std::exchange(state.held, {}));
    state.without_addresses.clear();
  } else if (std::exchange(state.has_withdrawn, false)) {
    retry_after_withdrawal(state);
  }
  std::vector<plan::WaitingTask> batch;
  batch.reserve(state.fresh.size());
  const WallTime time = state.args.world->clock->now();
  plan::Placements with_volumes;  // first, because they have no choice
  for (const auto& [id, waiting] : state.fresh)
    if (!place_as_directed(state, waiting, time, with_volumes) &&
        !plan::place_with_volumes(waiting, state.volumes, state.placer, time, with_volumes))
      batch.push_back(waiting);
  carry_out(self, with_volumes, true);
  carry_out(self, state.placer.place(batch, time), false);
  if (now.again) state.causes.all_tried();
  state.fresh.clear();
  state.copied_volumes->resume();
  log_homes(self);
}

// ---- start order ---------------------------------------------------------------------------------------------------

// First tasks of one spec share an answer; a task that replaces another has its own.
std::pair<std::string, std::uint64_t> order_key(const plan::WaitingTask& waiting) {
  return {waiting.task->replaces().empty() ? waiting.spec->service_id() : waiting.task->id(), waiting.spec->version()};
}

void look_at_start_order(SchedulerSelf self) {
  SchedulerState& state = self->state;
  state.order_queued = false;
  std::map<std::pair<std::string, std::uint64_t>, plan::WaitingTask> asked;
  for (const auto& [id, waiting] : state.early) asked[order_key(waiting)] = waiting;
  state.read([asked = std::move(asked), sessions = state.sessions, now = state.args.world->clock->now(),
              me = SchedulerActor{self}](const View& view) {
    StartOrderSeen seen;
    plan::RestartOrder restarts{view, sessions, now.ns};
    for (const auto& [key, waiting] : asked) {
      const ServiceSpec& spec = waiting.spec->spec();
      const std::optional<TaskError> reason =
          waiting.task->replaces().empty() ? plan::waits_for(view, spec) : restarts.waits_for(*waiting.task, spec);
      if (!reason) continue;
      seen.waits_for[key] = *reason;
      if (reason->text.empty()) seen.came_up[key] = plan::last_to_come_up(view, spec);
    }
    caf::anon_send(me, std::move(seen));
  });
}

void on_start_order(SchedulerSelf self, const StartOrderSeen& seen) {
  SchedulerState& state = self->state;
  for (auto at = state.early.begin(); at != state.early.end();) {
    const plan::WaitingTask waiting = at->second;
    const auto answer = seen.waits_for.find(order_key(waiting));
    const bool free = answer != seen.waits_for.end() && answer->second.text.empty();
    if (free) {
      if (plan::waited_for_service(*waiting.task)) state.causes.released(at->first, seen.came_up.at(answer->first));
      state.fresh.insert(*at);
      queue_place(self);
    } else if (answer != seen.waits_for.end()) {
      hold_back(self, waiting, answer->second);
    } else {
      queue_order(self);  // there is no answer yet
    }
    at = free ? state.early.erase(at) : std::next(at);
  }
}

void start(SchedulerSelf self, const SchedulerArgs& args) {
  SchedulerState& state = self->state;
  state.args = args;
  state.copied_volumes.emplace(
      VolumePlanRunnerParts{
          args.node_id, args.world, SchedulerActor{self}, args.leadership, args.seed->read,
          [self](std::chrono::nanoseconds delay, VolumeStep step) { self->delayed_send(self, delay, std::move(step)); },
          [self] { queue_again(self); }},
      state.placer, state.volumes);
  plan::VolumePlanner& planner = state.copied_volumes->planner();
  planner.set_restored_at(args.restored_at);
  on_cluster(self, args.seed->cluster);
  if (state.has_cluster) on_storage(self, args.seed->singletons.get<Storage>());
  for (const Object& object : args.seed->objects)
    if (const auto volume = object.as<ClusterVolume>()) state.copied_volumes->set_volume(volume, false);
  for (const NodePtr& node : args.seed->nodes) {
    state.nodes[node->id()] = node;
    state.placer.upsert_node(node);
    state.volumes.set_node(node->id(), node.get());
    planner.set_node(node->id());
  }
  for (const ServicePtr& service : args.seed->services) {
    state.volumes.set_service(service, false);
    state.copied_volumes->set_service(service, false);
  }
  for (const auto& [task, spec] : args.seed->tasks) {
    state.volumes.set_task(task, spec, false, true);
    on_task(self, {task, spec, false});
    planner.set_task_of_earlier_term(task, spec);
  }
  state.volumes.seeded();
  log_homes(self);
  state.read = args.seed->read;
  state.args.seed.reset();
  state.copied_volumes->resume();
}

// Passes a message to the part that directs volumes, and tries the waiting tasks again if it concerns any volume.
template <class Notify>
void notify_planner(SchedulerSelf self, const Notify& notify) {
  VolumePlanRunner& volumes = *self->state.copied_volumes;
  notify(volumes.planner());
  if (volumes.planner().has_work()) queue_again(self);
  volumes.resume();
}

void follow_task_to_place(SchedulerSelf self, const TaskChanged& changed) {
  self->state.volumes.set_task(changed.task, changed.spec, changed.removed);
  self->state.copied_volumes->planner().set_task(changed.task, changed.spec, changed.removed);
  self->state.copied_volumes->resume();
  log_homes(self);
  if (changed.removed || !has_begun(*changed.task)) return on_task(self, changed);
  if (changed.task->status().state() >= TASK_STARTING) queue_order(self);  // others may wait for it
}

void follow_service_to_place(SchedulerSelf self, const ServicePtr& service, bool removed) {
  notify_planner(self, [&](auto&) { self->state.copied_volumes->set_service(service, removed); });
  queue_order(self);  // others may wait for its update, or for its removal
  if (!self->state.volumes.set_service(service, removed)) return;
  log_homes(self);
  queue_again(self);
}

void follow_for_placement(SchedulerSelf self, const FoldedChange& folded) {
  const Change& change = folded.change;
  if (const auto* task = std::get_if<TaskPtr>(&change.state)) {
    follow_task_to_place(self, {*task, folded.spec, change.removed});
  } else if (const auto* service = std::get_if<ServicePtr>(&change.state)) {
    follow_service_to_place(self, *service, change.removed);
  } else if (const auto* node = std::get_if<NodePtr>(&change.state)) {
    on_node(self, change.id, change.removed ? nullptr : *node);
    self->state.copied_volumes->resume();
  } else if (const auto* cluster = std::get_if<ClusterPtr>(&change.state)) {
    on_cluster(self, *cluster);
    self->state.copied_volumes->resume();
  } else if (const auto* storage = std::get_if<StoragePtr>(&change.state)) {
    on_storage(self, *storage);
    self->state.copied_volumes->resume();
  } else if (const auto* volume = std::get_if<StatePtr<ClusterVolume>>(&change.state)) {
    notify_planner(self, [&](auto&) { self->state.copied_volumes->set_volume(*volume, change.removed); });
    log_homes(self);
  }
}

void take_volume_command(SchedulerState& state, const Submit& submit) {
  if (state.has_cluster) return state.copied_volumes->submit(submit);
  submit.reply(refused(submit.command->id(), {Errc::not_found, "the swarm is not initialized yet"}));
}

// A pool that the log does not know delays the creation of a volume, but is no work for the planner.
void on_volumes_reported(SchedulerSelf self, const VolumesReported& said) {
  SchedulerState& state = self->state;
  if (said.reports->has_holdings()) {
    state.copied_volumes->places().on_holdings(said.node_id, said.reports->holdings());
    for (const VolumePlace& place : said.reports->holdings().owned())
      if (state.args.restored_at != 0) state.volumes.recover({place.volume(), place.service()}, said.node_id);
    log_homes(self);
  }
  const auto is_unknown = [&](const VolumeReport& report) {
    return state.copied_volumes->planner().facts().volume(report.name()) == nullptr;
  };
  if (std::ranges::any_of(said.reports->volumes(), is_unknown)) queue_again(self);
  const std::int64_t now_ns = state.args.world->clock->now().ns;
  notify_planner(self, [&](plan::VolumePlanner& it) { it.reported(said.node_id, *said.reports, now_ns); });
}

void on_session_begun(SchedulerSelf self, const NodeKeepsVolumes& node) {
  self->state.sessions[node.node_id] = self->state.args.world->clock->now().ns;
  queue_order(self);
  notify_planner(self, [&](plan::VolumePlanner&) { self->state.copied_volumes->on_node_keeps_volumes(node); });
}

SchedulerActor::behavior_type scheduler(SchedulerSelf self, const SchedulerArgs& args) {
  crash_loudly(self);
  start(self, args);
  return {
      [self](const FoldedRecords& records) {
        each_record(*records, [self](const FoldedRecord& record) {
          for (const FoldedChange& folded : record.changes) follow_for_placement(self, folded);
        });
      },
      [self](const PlaceNow& now) { place(self, now); },
      [self](const NoAddress& message) { on_no_address(self, message); },
      [self](LookAtStartOrder) { look_at_start_order(self); },
      [self](const StartOrderSeen& seen) { on_start_order(self, seen); },
      [self](HomesLogged logged) { on_homes_logged(self, logged); },
      [self](const NodeKeepsVolumes& node) { on_session_begun(self, node); },
      [self](const VolumesReported& said) { on_volumes_reported(self, said); },
      [self](const Submit& submit) { take_volume_command(self->state, submit); },
      [self](const VolumeStep& step) {
        step.act();
        self->state.copied_volumes->resume();
      },
  };
}

}  // namespace

SchedulerActor spawn_scheduler(caf::local_actor& parent, SchedulerArgs args) {
  return parent.spawn(scheduler, std::move(args));
}

}  // namespace skein
