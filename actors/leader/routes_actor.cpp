#include "actors/leader/routes_actor.h"

#include <algorithm>
#include <caf/local_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "actors/base/aggregate_writer.h"
#include "actors/base/crash_loudly.h"
#include "actors/plan/route/entry_nodes.h"
#include "actors/plan/route/error_watch.h"
#include "actors/plan/route/route_updates.h"

namespace skein {
namespace {

constexpr std::size_t kRoutePartBytes = 1 << 20;

struct EntrySession {
  std::uint64_t number = 0;
  ToAgentSink to_agent;
};

struct RequestDrain {
  DrainTask task;
  caf::actor_clock::time_point deadline;
  std::uint64_t number = 0;  // of changes in which it is no target; 0: they are still to be sent
};

struct RoutesState {
  static inline const char* name = "routes";
  RoutesArgs args;
  std::function<void(std::function<void(const View&)>)> read;
  std::optional<plan::RouteUpdates> updates;
  plan::EntryNodes entries;
  plan::ErrorWatch errors;
  std::map<std::string, EntrySession> sessions;  // by node
  std::vector<RequestDrain> drains;
  std::uint64_t index = 0;   // of the newest record that was followed
  std::uint64_t number = 0;  // of the last changes
  bool tell_queued = false;
  bool has_had_routes = false;  // in this term; until then no record changes what a node is told
};

using RoutesSelf = RoutesActor::stateful_pointer<RoutesState>;

void queue_route_changes(RoutesSelf self) {
  if (!std::exchange(self->state.tell_queued, true)) self->send(self, TellEntries{});
}

// ---- following the log ---------------------------------------------------------------------------------------------

// The answer is sent by the view's thread, so it arrives before any record that is newer than it.
void read_tasks_of(RoutesSelf self, const std::string& service_id) {
  self->state.read([me = RoutesActor{self}, service_id](const View& view) {
    auto states = std::make_shared<std::vector<FoldedChange>>();
    for (const TaskPtr& task : view.tasks_of_service(service_id))
      states->push_back({{Aggregate::task, task->id(), false, task}, view.spec_of(*task)});
    if (!states->empty()) caf::anon_send(me, RouteStates{std::move(states)});
  });
}

// True: a service has got its first route.
bool follow_for_routes(RoutesState& state, const FoldedChange& folded) {
  const Change& change = folded.change;
  if (const auto* service = std::get_if<ServicePtr>(&change.state)) {
    const bool is_new = state.updates->set_service(*service, change.removed);
    state.has_had_routes |= is_new;
    return is_new;
  }
  if (const auto* task = std::get_if<TaskPtr>(&change.state)) {
    state.updates->set_task(*task, folded.spec, change.removed);
  } else if (const auto* cluster = std::get_if<ClusterPtr>(&change.state)) {
    state.updates->set_cluster(**cluster);
    state.entries.set_cluster(*cluster);
  } else if (const auto* node = std::get_if<NodePtr>(&change.state)) {
    state.updates->set_node(**node, change.removed);
    state.entries.set_node(*node, change.removed);
  } else if (const Object object{change.kind, change.state}) {
    state.updates->set_object(object, change.removed);
  }
  return false;
}

void on_route_records(RoutesSelf self, const FoldedRecords& records) {
  for (const FoldedRecordPtr& record : *records) {
    self->state.index = record->record->index();
    for (const FoldedChange& folded : record->changes)
      if (follow_for_routes(self->state, folded)) read_tasks_of(self, folded.change.id);
  }
  if (self->state.has_had_routes) queue_route_changes(self);
}

void on_route_states(RoutesSelf self, const RouteStates& told) {
  for (const FoldedChange& folded : *told.states) follow_for_routes(self->state, folded);
  queue_route_changes(self);
}

void seed_routes(RoutesState& state, const LeaderSeed& seed) {
  state.index = seed.index.value();
  const auto follow = [&state](Aggregate kind, const std::string& id, AnyState now) {
    follow_for_routes(state, {{kind, id, false, std::move(now)}, nullptr});
  };
  if (seed.cluster) follow(Aggregate::cluster, seed.cluster->id(), seed.cluster);
  follow(Aggregate::route_authority, {}, seed.singletons.get<RouteAuthority>());
  for (const NodePtr& node : seed.nodes) follow(Aggregate::node, node->id(), node);
  for (const NetworkPtr& network : seed.networks) follow(Aggregate::network, network->id(), network);
  for (const Object& object : seed.objects) follow(object.kind(), object.id(), object.state());
  for (const ServicePtr& service : seed.services) follow(Aggregate::service, service->id(), service);
  if (!state.has_had_routes) return;
  for (const auto& [task, spec] : seed.tasks) state.updates->set_task(task, spec, false);
}

// ---- tasks that are to stop ----------------------------------------------------------------------------------------

void finish_drains(RoutesSelf self) {
  RoutesState& state = self->state;
  std::erase_if(state.drains, [&](const RequestDrain& drain) {
    const bool is_over = self->clock().now() >= drain.deadline ||
                         (drain.number != 0 && state.entries.is_drained(drain.task.task_id, drain.number));
    if (is_over) self->send(state.args.networks, drain.task);
    return is_over;
  });
}

void begin_drain(RoutesSelf self, const DrainTask& task) {
  const std::chrono::nanoseconds limit{self->state.updates->drain_limit_ns(task.task_id)};
  if (limit.count() == 0) return self->send(self->state.args.networks, task);
  self->state.drains.push_back({task, self->clock().now() + limit});
  self->delayed_send(self, limit, LookAtDrains{});
  queue_route_changes(self);
}

// ---- entry nodes ---------------------------------------------------------------------------------------------------

void send_routes(const RoutesState& state, RouteChanges changes, const std::vector<std::string>& node_ids) {
  changes.set_number(state.number);
  for (RouteChanges& part : plan::in_parts(std::move(changes), kRoutePartBytes)) {
    auto message = std::make_shared<wire::ToAgent>();
    *message->mutable_routes() = std::move(part);
    for (const std::string& id : node_ids) state.sessions.at(id).to_agent->put(message);
  }
}

void notify_entries(RoutesSelf self) {
  RoutesState& state = self->state;
  state.tell_queued = false;
  RouteChanges changes = state.updates->take();
  state.errors.follow(changes);
  const auto audience = state.entries.take(++state.number, state.updates->has_routes(), plan::has_news(changes));
  if (!audience.changes.empty()) send_routes(state, std::move(changes), audience.changes);
  for (const std::string& id : audience.whole) {
    RouteChanges whole = state.updates->whole();
    whole.set_own_address(state.entries.own_address(id));
    send_routes(state, std::move(whole), {id});
  }
  if (!audience.nothing.empty()) {
    RouteChanges none;
    none.set_complete(true);
    send_routes(state, std::move(none), audience.nothing);
  }
  for (RequestDrain& drain : state.drains)
    if (drain.number == 0 && drain.task.index <= state.index) drain.number = state.number;
  finish_drains(self);
}

void on_entry_session(RoutesSelf self, const NodeServesRoutes& node) {
  RoutesState& state = self->state;
  if (!node.to_agent) {
    state.sessions.erase(node.node_id);
  } else if (std::exchange(state.sessions[node.node_id], {node.session, node.to_agent}).to_agent == node.to_agent) {
    return;  // another hello in the same session
  }
  state.entries.set_session(node.node_id, node.to_agent != nullptr);
  if (node.lacks_proxy) state.entries.set_without_proxy(node.node_id);
  queue_route_changes(self);
}

void on_route_report(RoutesSelf self, const RoutesReported& reported) {
  RoutesState& state = self->state;
  const auto session = state.sessions.find(reported.node_id);
  if (session == state.sessions.end() || session->second.number != reported.session) return;
  state.entries.confirm(reported.node_id, *reported.report);
  finish_drains(self);
  if (!state.entries.has_routes(reported.node_id)) return;  // only an entry node has a say in a canary
  for (const RouteTraffic& traffic : reported.report->routes())
    state.errors.count(traffic, state.args.world->clock->now().ns, state.index);
  std::map<std::string, std::vector<TaskTraffic>> by_service;
  for (const TaskTraffic& traffic : reported.report->traffic())
    if (const std::string* service = state.updates->service_of(traffic.task_id()))
      by_service[*service].emplace_back(traffic).set_unanswered(state.entries.unanswered_by(traffic.task_id()));
  for (auto& [id, tasks] : by_service) {
    const plan::RequestCounts usual = state.errors.usual(id);
    self->send(state.args.traffic, TrafficCounted{id, std::move(tasks), state.entries.hostname(reported.node_id),
                                                  usual.requests, usual.failed});
  }
}

void answer_route_status(const RoutesState& state, const Submit& submit) {
  Outcome outcome = accepted(submit.command->id(), 0, {});
  RouteStatus& status = *outcome.mutable_route_status();
  if (state.updates->has_routes())
    for (EntryStatus& entry : state.entries.status()) *status.add_entries() = std::move(entry);
  for (RouteProblem& problem : state.entries.has_entry_node() ? state.updates->problems(state.entries.closed_ports())
                                                              : state.updates->problems_without_entry_node())
    *status.add_problems() = std::move(problem);
  const std::int64_t now_ns = state.args.world->clock->now().ns;
  for (RouteErrors& errors : state.errors.failing(now_ns)) *status.add_errors() = std::move(errors);
  for (SlowRoute& slow : state.errors.slow(now_ns)) *status.add_slow() = std::move(slow);
  submit.reply(outcome);
}

RoutesActor::behavior_type routes_behavior(RoutesSelf self, const RoutesArgs& args) {
  crash_loudly(self);
  self->state.args = args;
  self->state.args.seed.reset();
  self->state.read = args.seed->read;
  self->state.updates.emplace(args.world->payload);
  seed_routes(self->state, *args.seed);
  if (self->state.has_had_routes) queue_route_changes(self);
  return {
      [self](const FoldedRecords& records) { on_route_records(self, records); },
      [self](const RouteStates& states) { on_route_states(self, states); },
      [self](const NodeServesRoutes& node) { on_entry_session(self, node); },
      [self](const RoutesReported& reported) { on_route_report(self, reported); },
      [self](const DrainRequests& drain) { begin_drain(self, drain.task); },
      [self](const Submit& submit) { answer_route_status(self->state, submit); },
      [self](TellEntries) { notify_entries(self); },
      [self](LookAtDrains) { finish_drains(self); },
  };
}

}  // namespace

RoutesActor spawn_routes(caf::local_actor& parent, RoutesArgs args) {
  return parent.spawn(routes_behavior, std::move(args));
}

}  // namespace skein
