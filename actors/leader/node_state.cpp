#include "actors/leader/node_state.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/send.hpp>

#include "actors/base/origin.h"
#include "events/domain/image_pins.h"
#include "events/domain/node.h"
#include "events/domain/node_shutdown.h"
#include "events/domain/task.h"

namespace skein::node_actor {

constexpr std::int64_t kOrphanRetry_ns = 60'000'000'000;
// A session begins with all tasks of the node, so a new actor keeps them for that long instead of reading them again.
constexpr std::int64_t kFirstSession_ns = 18'000'000'000;
constexpr const char* kSilentMachine = "machine does not answer";

// ---- passivation ---------------------------------------------------------------------------------------------------

void queue_passivation(Self self) {
  Passivation& passivation = self->state.passivation;
  if (const auto delay = passivation.begin_look(*self->state.args.world->clock))
    self->delayed_send(self, *delay, PassivateNodeIfQuiet{passivation.activity()});
}

static std::vector<TaskForNode> tasks_for(const View& view, const std::string& node_id) {
  std::vector<TaskForNode> items;
  for (const TaskPtr& task : view.tasks_on_node(node_id)) {
    TaskForNode item = with_files(
        task, view.spec_of(*task), [&](const std::string& id) { return view.secret(id); },
        [&](const std::string& id) { return view.config(id); });
    if (item.spec) item.adopted_image = image_pins::adopt_from_runs(*item.spec, view.images_of(task->service_id()));
    item = with_volume_homes(std::move(item), view.cluster(), *view.storage());
    items.push_back(with_node_networks(std::move(item), [&](const std::string& id) { return view.network(id); }));
  }
  return items;
}

void read_tasks(Self self) {
  self->state.args.read([me = NodeActor{self}, id = node_of(self).id()](const View& view) {
    caf::anon_send(me, NodeTasksRead{tasks_for(view, id)});
  });
}

void passivate_if_quiet(Self self, const PassivateNodeIfQuiet& quiet) {
  NodeState& state = self->state;
  const bool is_quiet = state.passivation.end_look(quiet.activity);
  if (state.passivation.is_passive() || state.removed) return;
  const bool awaits_session = state.session == 0 && steady_ns(self) - state.started_ns < kFirstSession_ns;
  if (!is_quiet || awaits_session || !state.draining.empty() || state.assigned->has_news())
    return queue_passivation(self);
  state.has_live_tasks = state.assigned->any_live();
  state.assigned->let_go();
  state.passivation.passivate();
}

static bool has_live_tasks(const NodeState& state) {
  return state.passivation.is_passive() ? state.has_live_tasks : state.assigned->any_live();
}

// ---- the node's status in the log ----------------------------------------------------------------------------------

void decide_self(Self self, DecideNode decide, const std::string& principal, Reply reply) {
  Origin origin = own_origin("session", node_of(self).id(), 0);
  origin.set_principal(principal);
  self->state.writer->take(self, Ask<Node>{std::move(decide), std::move(origin), std::move(reply)});
}

void settle_status(Self self) {
  SetNodeStatus change;
  *change.mutable_status() = self->state.status;
  change.mutable_status()->clear_warnings();
  if (change.status().state() == NodeStatus::READY) {
    change.mutable_status()->set_message(self->state.warnings.text());
    *change.mutable_status()->mutable_warnings() = self->state.warnings.all();
  }
  const bool is_own_report = change.status().state() == NodeStatus::READY || node::is_shutting_down(change.status());
  const std::string who = is_own_report ? "node " + node_of(self).id() : "skein";
  const auto decide = [change = std::move(change)](const Node& node, const DecideContext& context) {
    return node::decide(node, change, context);
  };
  decide_self(self, decide, who, [self](const Outcome& outcome) {  // called on this actor's thread
    if (outcome.code() == 0) return;
    spdlog::warn("nodes: cannot record node status, retrying node={} error={:?}", node_of(self).id(), outcome.text());
    self->delayed_send(self, kRefusedRetry, LookAtNode{0});
  });
}

void conclude(Self self, const plan::NewStatus& verdict) {
  if (verdict.message.empty()) {
    spdlog::info("nodes: machine is reachable again node={}", node_of(self).id());
  } else if (verdict.state != self->state.status.state()) {
    const char* const state = verdict.state == NodeStatus::DOWN ? "down" : "disconnected";
    spdlog::warn("nodes: status changed node={} status={} reason={:?}", node_of(self).id(), state, verdict.message);
  }
  self->state.status.set_state(verdict.state);
  self->state.status.set_message(verdict.message);
  self->state.status.set_reason(verdict.reason);
  self->state.status.set_early(verdict.early);
  settle_status(self);
}

void give_up_tasks(Self self, const char* why, const plan::DecisionCause& cause) {
  for (const TaskPtr& task : self->state.assigned->not_ended()) {
    self->send(self->state.args.router,
               AskTask{task->service_id(),
                       task->id(),
                       {[why](const Task& now, const DecideContext& at) { return task::orphan(now, why, at); },
                        own_origin("session", node_of(self).id(), cause),
                        {}}});
  }
}

// ---- liveness ------------------------------------------------------------------------------------------------------

std::int64_t steady_ns(Self self) { return std::chrono::nanoseconds{self->clock().now().time_since_epoch()}.count(); }

plan::LivenessRules rules_of(const NodeArgs& args) {
  plan::LivenessRules rules;
  rules.period_ns = args.facts->heartbeat_ns;
  rules.restart_grace_ns = args.restart_grace_ns;
  return rules;
}

// When to give up the tasks of a node that stays down, on the steady clock; 0: never.
static std::int64_t give_up_at_ns(Self self) {
  const NodeState& state = self->state;
  const std::int64_t since = node_of(self).down_since_ns();
  if (since == 0 || !has_live_tasks(state)) return 0;
  const std::int64_t wait = since + std::chrono::nanoseconds{kOrphanAfter}.count() - state.args.world->clock->now().ns;
  const std::int64_t again = state.gave_up_ns == 0 ? 0 : state.gave_up_ns + kOrphanRetry_ns;
  return std::max(steady_ns(self) + std::max<std::int64_t>(wait, 0), again);
}

// One timer for each node. Heartbeats do not change it: when it fires too early, it is armed again.
void arm(Self self) {
  NodeState& state = self->state;
  std::int64_t due = state.liveness->look_at_ns();
  if (due == 0) due = give_up_at_ns(self);
  if (due == 0 || (state.look_at_ns != 0 && state.look_at_ns <= due)) return;
  if (due - steady_ns(self) > 2 * kSecondNs) due -= due % kSecondNs;  // so the timers of many nodes fire together
  state.look_at_ns = due;
  self->delayed_send(self, std::chrono::nanoseconds{std::max<std::int64_t>(0, due - steady_ns(self))},
                     LookAtNode{++state.timer});
}

void stand(Self self) {
  NodeState& state = self->state;
  // Its machine may fail together with the last leader, so it is watched before its first session, too.
  const bool is_expected = state.session == 0 && !state.args.unheard;
  plan::WatchedNode now{plan::watch_address(node_of(self)), node_of(self).status().state() == NodeStatus::DOWN,
                        state.watches || is_expected, state.watches && state.to_agent};
  if (now == state.stands) return;
  state.stands = std::move(now);
  self->send(state.args.watch, NodeStands{node_of(self).id(), state.stands, state.session, WatchListener{self}});
}

void on_machine(Self self, const MachineVerdict& machine) {
  NodeState& state = self->state;
  if (machine.session != state.session || state.liveness->down()) return;
  const bool shuts_down = node::is_shutting_down(state.status);
  if (shuts_down && machine.state != plan::Suspect::State::gone) return;
  const bool silent = state.status.state() == NodeStatus::DISCONNECTED;
  switch (machine.state) {
    case plan::Suspect::State::silent:
      if (!silent) state.otherwise = state.status.state();
      return silent ? void() : conclude(self, {NodeStatus::DISCONNECTED, kSilentMachine});
    case plan::Suspect::State::well:
      return silent ? conclude(self, {state.otherwise, {}}) : void();
    case plan::Suspect::State::gone:
      hang_up(self, {Errc::unavailable, kSilentMachine});
      conclude(self, state.liveness->gone(shuts_down ? node::kNodeHasShutDown : kSilentMachine, steady_ns(self)));
      return arm(self);
  }
}

void look(Self self, LookAtNode look) {
  NodeState& state = self->state;
  if (look.timer == 0) return settle_status(self);
  if (look.timer != state.timer) return;
  state.look_at_ns = 0;
  if (const std::int64_t due = state.liveness->look_at_ns(); due != 0 && due <= steady_ns(self)) {
    // A heartbeat or a request for a session may wait in leadership's mailbox.
    const auto send_back = [me = FullNodeActor{self}, now = JudgeNode{steady_ns(self)}] { caf::anon_send(me, now); };
    return self->send(state.args.leadership, Resume{state.args.term, send_back});
  }
  if (const std::int64_t due = give_up_at_ns(self); due != 0 && due <= steady_ns(self)) {
    state.gave_up_ns = steady_ns(self);
    with_tasks(self, [self] {
      give_up_tasks(self, "node was down for 24 hours",
                    {Cause::NODE_DOWN, node_of(self).id(), 0, node_of(self).revision()});
    });
  }
  arm(self);
}

void judge(Self self, JudgeNode judge) {
  if (const auto verdict = self->state.liveness->look(judge.at_ns)) {
    hang_up(self, {Errc::unavailable, verdict->message});
    conclude(self, *verdict);
  }
  arm(self);
}

}  // namespace skein::node_actor
