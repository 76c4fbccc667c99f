#include "actors/leader/node_actor.h"

#include <caf/local_actor.hpp>

#include "actors/base/crash_loudly.h"
#include "actors/base/origin.h"
#include "actors/base/spawn_in_class.h"
#include "actors/leader/node_state.h"
#include "actors/plan/placement/evict.h"
#include "events/domain/stamp.h"
#include "events/domain/task.h"
#include "events/domain/task_state.h"

namespace skein {
namespace node_actor {
namespace {

constexpr std::chrono::seconds kPlacedMeanwhile{1};

std::vector<Outgoing<wire::ToAgent>> changed_assignments(NodeState& state) {
  std::vector<Outgoing<wire::ToAgent>> messages;
  for (AssignmentSet::Message& message : state.assigned->changes()) messages.push_back({std::move(message)});
  return messages;
}

void flush(Self self) {
  NodeState& state = self->state;
  state.flush_queued = false;
  if (state.to_agent) state.to_agent->put_all(changed_assignments(state));
}

// Changes that were meant for the session before would be taken for all there is.
void on_networks(Self self, const NetworksTold& told) {
  NodeState& state = self->state;
  if (!told.changes.message) {
    state.awaits_round = false;
    return flush(self);
  }
  state.knows_networks |= told.changes.message->networks().complete();
  if (!state.to_agent || !state.knows_networks) return;
  std::vector<Outgoing<wire::ToAgent>> messages = changed_assignments(state);
  messages.push_back(told.changes);
  state.to_agent->put_all(std::move(messages));
}

void drain(Self self, const TaskForNode& item) {
  const std::string& id = item.task->id();
  if (self->state.draining.insert_or_assign(id, item).second)
    self->send(self->state.args.routes, DrainRequests{{id, item.task->revision(), NetworkListener{self}}});
}

void pass_on(Self self, const TaskForNode& item) {
  NodeState& state = self->state;
  if (item.removed)
    state.budget.forget(item.task->id());
  else
    state.budget.logged(item.task->id(), item.task->status().state());
  if (!state.assigned->take(item)) return;
  if (item.task->networks().empty()) {
    if (!std::exchange(state.flush_queued, true)) self->send(self, FlushAssignments{});
  } else if (!std::exchange(state.awaits_round, true)) {
    self->send(state.args.networks, AwaitRound{NetworkListener{self}});
  }
}

void on_task(Self self, const TaskForNode& item) {
  NodeState& state = self->state;
  const std::string& id = item.task->id();
  if (!state.assigned->must_drain(item)) {
    state.draining.erase(id);
    return pass_on(self, item);
  }
  drain(self, item);
}

void on_drained(Self self, const TaskDrained& drained) {
  const auto task = self->state.draining.extract(drained.task_id);
  if (!task.empty()) pass_on(self, task.mapped());
}

// Its last act is to answer whoever asked for the removal.
void end_if_removed(Self self) {
  if (self->state.removed && self->state.writer->idle() && !self->state.passivation.has_waiting()) self->quit();
}

void on_removed(Self self, std::uint64_t index) {
  hang_up(self, {Errc::removed, "this node was removed from the swarm"});
  self->send(self->state.args.watch, NodeStands{node_of(self).id(), {}, 0, {}});
  with_tasks(self, [self, index] {
    give_up_tasks(self, "node was removed from the swarm", {Cause::NODE_REMOVED, node_of(self).id(), index});
  });
  auto gone = std::make_shared<Node>();  // what is still asked of it is refused: not found
  gone->set_id(node_of(self).id());
  self->state.writer->changed(std::move(gone));
  self->state.removed = true;
  end_if_removed(self);
}

// It may have less than before. Looked at again a moment later, for what was placed here before the scheduler knew.
void make_room(Self self, bool again) {
  const NodeState& state = self->state;
  const plan::DecisionCause cause{Cause::NODE_RESOURCES, node_of(self).id(), state.resources_index,
                                  node_of(self).revision()};
  for (const std::string& id : plan::to_evict(state.writer->state(), state.assigned->all())) {
    const Task& task = *state.assigned->find(id)->task;
    self->send(state.args.router,
               AskTask{task.service_id(),
                       id,
                       {[](const Task& now, const DecideContext&) { return task::evict(now, plan::lacks_resources()); },
                        own_origin("orchestrator", node_of(self).id(), cause),
                        {}}});
  }
  if (again) self->delayed_send(self, kPlacedMeanwhile, MakeRoom{});
}

void on_node(Self self, const StateChanged<Node>& changed) {
  if (changed.removed) return on_removed(self, changed.index);
  const NodePtr before = self->state.writer->state();
  self->state.writer->changed(changed.state);
  send_news(self);
  arm(self);
  stand(self);
  const bool has_other_resources = !same(before->description().resources(), changed.state->description().resources());
  if (has_other_resources) self->state.resources_index = changed.state->revision();
  if (has_other_resources || before->spec().availability() != changed.state->spec().availability())
    with_tasks(self, [self] { make_room(self, true); });
}

void on_facts(Self self, const SwarmChanged& changed) {
  NodeState& state = self->state;
  const bool other_pace = state.args.facts->heartbeat_ns != changed.facts->heartbeat_ns;
  state.args.facts = changed.facts;
  state.assigned->set_default_log(changed.facts->default_log);
  if (other_pace) {
    state.liveness->change_rules(rules_of(state.args), steady_ns(self));
    arm(self);  // the timer may have been set for much later
    welcome(self);
  }
  send_news(self);
}

// The leader before may not have come to the end of taking them out of service, so it is begun again. Till then their
// node is told that they are to run; a runner that was told otherwise already does not go back.
void drain_again(Self self, std::vector<TaskForNode>& tasks) {
  for (TaskForNode& item : tasks) {
    if (!is_serving(*item.task) || is_runnable_desired(item.task->desired())) continue;
    drain(self, item);
    auto before = std::make_shared<Task>(*item.task);
    before->set_desired(TASK_RUNNING);
    item.task = std::move(before);
  }
}

void on_tasks_read(Self self, NodeTasksRead read) {
  NodeState& state = self->state;
  state.passivation.activate([&] {
    drain_again(self, read.tasks);
    state.assigned->restore(std::move(read.tasks));
  });
  end_if_removed(self);
  if (state.assigned->has_news() && !std::exchange(state.flush_queued, true)) self->send(self, FlushAssignments{});
}

void start(Self self, const NodeArgs& args) {
  NodeState& state = self->state;
  state.args = args;
  state.started_ns = steady_ns(self);
  state.writer.emplace(args.log, args.world, args.node);
  drain_again(self, state.args.tasks);
  state.assigned.emplace(args.world, state.args.tasks);
  queue_passivation(self);
  state.assigned->set_default_log(args.facts->default_log);
  state.logs.emplace(args.router);
  state.args.tasks.clear();
  state.args.tasks.shrink_to_fit();
  state.status = args.node->status();
  state.liveness.emplace(rules_of(args), args.node->status(), steady_ns(self));
  if (args.hung_up) state.liveness->closed(steady_ns(self));
  arm(self);
  stand(self);
  if (args.unheard && state.status.state() == NodeStatus::READY) {
    state.status.set_state(NodeStatus::UNKNOWN);
    settle_status(self);
  }
  make_room(self, false);
}

FullNodeActor::behavior_type node_behavior(Self self, const NodeArgs& args) {
  crash_loudly(self);
  start(self, args);
  return {
      [self](const Ask<Node>& ask) { self->state.writer->take(self, ask); },
      [self](const StateChanged<Node>& changed) { on_node(self, changed); },
      [self](const TaskForNode& item) { with_tasks(self, [self, item] { on_task(self, item); }); },
      [self](const NodeTasksRead& read) { on_tasks_read(self, read); },
      [self](const PassivateNodeIfQuiet& quiet) { passivate_if_quiet(self, quiet); },
      [self](FlushAssignments) { flush(self); },
      [self](const Attends& attends) { with_tasks(self, [self, attends] { attend(self, attends); }); },
      [self](const NodeSaid& said) {
        auto act = [self, said] { on_said(self, said); };
        said.message->has_reports() ? with_tasks(self, std::move(act)) : in_order(self, std::move(act));
      },
      [self](const NodeHungUp& hung_up) { in_order(self, [self, hung_up] { on_hung_up(self, hung_up); }); },
      [self](const SwarmChanged& changed) { on_facts(self, changed); },
      [self](MakeRoom) { with_tasks(self, [self] { make_room(self, false); }); },
      [self](const TaskDrained& drained) { on_drained(self, drained); },
      [self](const NetworksTold& told) { on_networks(self, told); },
      [self](LookAtNode now) { look(self, now); },
      [self](JudgeNode then) { in_order(self, [self, then] { judge(self, then); }); },
      [self](const ReportRefused& refused) { on_refused(self, refused); },
      [self](SpendBudget) { with_tasks(self, [self] { spend(self); }); },
      [self](const WatchOrder& order) {
        if (self->state.to_agent) self->state.to_agent->put(order.message);
      },
      [self](const MachineVerdict& machine) { on_machine(self, machine); },
      [self](OthersArrive) { self->state.liveness->others_arrive(steady_ns(self)); },
      [self](const CatalogTold& told) {
        if (self->state.to_agent && self->state.follows_catalog) self->state.to_agent->put(told.message);
      },
      [self](const AccessesWritten& written) { on_written(self, written); },
      [self](const ReadLogsOf& read) { self->state.logs->read(read, node_of(self).id(), self->state.to_agent); },
      [self](const LogCreditFor& credit) { self->state.logs->credit_agent(credit.credit, self->state.to_agent); },
      [self](const LogsRead& read) { self->state.logs->lines_for_agent(read, self->state.to_agent); },
      [self](const ProposalResult& result) {
        self->state.writer->result(self, result);
        end_if_removed(self);
      },
  };
}

}  // namespace
}  // namespace node_actor

NodeActor spawn_node(caf::local_actor& parent, NodeArgs args) {
  return spawn_in_class(parent.system(), JobClass::bulk, node_actor::node_behavior, std::move(args));
}

}  // namespace skein
