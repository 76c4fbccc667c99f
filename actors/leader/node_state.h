// Node state: the state of the node actor (node_actor.h) and the functions of its parts:
//
//   node_state.cpp    its tasks while it is passivated; its status, in the log and as the leader sees it
//   node_session.cpp  its session: messages from and to its agent
//   node_actor.cpp    following the log, and the actor's behaviour
// Included by these files only. Threads: the actor's.
#pragma once
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/base/aggregate_writer.h"
#include "actors/base/assignment_set.h"
#include "actors/base/passivation.h"
#include "actors/leader/leader_log_relay.h"
#include "actors/leader/node_actor.h"
#include "actors/leader/node_budget.h"
#include "actors/leader/spend_budget.h"
#include "actors/plan/node/node_warnings.h"
#include "actors/plan/service/decision_cause.h"

namespace skein::node_actor {

inline constexpr std::chrono::seconds kRefusedRetry{1};  // before a retry when the log refused a record (full disk)

struct JudgeNode {
  std::int64_t at_ns = 0;  // steady; the messages that had reached this manager by then come before this one
};

struct NodeState {
  static inline const char* name = "node";
  ~NodeState() {
    if (to_agent) to_agent->end({Errc::unavailable, "this manager is no longer the leader"});
  }

  NodeArgs args;
  std::optional<AggregateWriter<Node>> writer;
  std::optional<AssignmentSet> assigned;
  std::map<std::string, TaskForNode, std::less<>> draining;  // to be stopped, but may still get changes
  std::optional<LeaderLogRelay> logs;
  std::optional<plan::Liveness> liveness;
  NodeStatus status;  // the current one; written to the log when it differs
  std::uint64_t session = 0;
  ToAgentSink to_agent;                             // of the current session; null: there is none
  bool watches = false;                             // its agent can watch machines, by its hello in this session
  plan::WatchedNode stands;                         // as last sent to the watch actor
  NodeStatus::State otherwise = NodeStatus::READY;  // the state to return to when its machine answers again
  std::string told_news;                            // the last SwarmNews sent in this session, serialised
  bool asked_for_networks = false;                  // in this session
  bool knows_networks = false;                      // it got the full state of its networks in this session
  bool follows_catalog = false;                     // it gets the catalog in this session
  plan::NodeWarnings warnings;
  NodeBudget budget;
  bool budget_armed = false;
  bool flush_queued = false;
  bool awaits_round = false;
  Passivation passivation;            // releases its tasks
  bool has_live_tasks = false;        // valid while it is passive
  std::uint64_t resources_index = 0;  // of the record that last changed its resources; 0: not in this term
  bool removed = false;
  std::uint64_t timer = 0;      // number of the current timer; older ones are ignored
  std::int64_t look_at_ns = 0;  // when it fires; 0: none is armed
  std::int64_t started_ns = 0;  // steady
  std::int64_t gave_up_ns = 0;  // when its tasks were last given up; 0: never
};

// Adds the messages that only the actor itself, the watch actor and the catalog actor send.
using FullNodeActor =
    NodeActor::extend_with<serves<void(WatchOrder), void(MachineVerdict), void(OthersArrive), void(SpendBudget),
                                  void(JudgeNode), void(CatalogTold), void(AccessesWritten)>>;
using Self = FullNodeActor::stateful_pointer<NodeState>;

inline const Node& node_of(Self self) { return *self->state.writer->state(); }
std::int64_t steady_ns(Self self);

// ---- node_state.cpp ------------------------------------------------------------------------------------------------

void queue_passivation(Self self);
void passivate_if_quiet(Self self, const PassivateNodeIfQuiet& quiet);
void read_tasks(Self self);  // of a passive node, from the View

// Calls `act` now; if the node is passive, after its tasks were read and earlier requests were handled.
template <class Act>
void with_tasks(Self self, Act act) {
  const bool reads = self->state.passivation.act(std::move(act));
  queue_passivation(self);
  if (reads) read_tasks(self);
}

// For what needs no tasks, but must not overtake requests that wait for them.
template <class Act>
void in_order(Self self, Act act) {
  self->state.passivation.has_waiting() ? with_tasks(self, std::move(act)) : act();
}

using DecideNode = std::function<Result<Decision>(const Node&, const DecideContext&)>;
void decide_self(Self self, DecideNode decide, const std::string& principal, Reply reply);

// Writes the current status to the log if it differs, and retries if the log refuses it.
void settle_status(Self self);
void conclude(Self self, const plan::NewStatus& verdict);
void give_up_tasks(Self self, const char* why, const plan::DecisionCause& cause);

plan::LivenessRules rules_of(const NodeArgs& args);
void arm(Self self);
void look(Self self, LookAtNode look);
void judge(Self self, JudgeNode judge);
void stand(Self self);  // reports changes to the watch actor
void on_machine(Self self, const MachineVerdict& machine);

// ---- node_session.cpp ----------------------------------------------------------------------------------------------

void welcome(Self self);
void send_news(Self self);
void attend(Self self, const Attends& attends);
void hang_up(Self self, const Refusal& why);
void on_said(Self self, const NodeSaid& said);
void on_hung_up(Self self, const NodeHungUp& hung_up);
void on_refused(Self self, const ReportRefused& refused);
void on_written(Self self, const AccessesWritten& written);
void spend(Self self);  // handles what its agent sent and the budget held back

}  // namespace skein::node_actor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::node_actor::JudgeNode)
