// Messages between actors: plain structs, no behaviour. What is large is shared and immutable. All go one way.
//
// The write path in messages (docs/dev/architecture.md):
//   Submit -> leadership -> Ask -> an aggregate's actor -> Propose -> log -> Committed -> view -> Folded -> leadership
//   -> the actors it touches (…Changed), then ProposalResult to the proposer, which answers the caller.
// One sender's messages to one receiver keep their order: a proposer has seen the new state when it hears the result.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/base/caf_compat.h"
#include "actors/base/node_table.h"
#include "actors/base/session_messages.h"
#include "actors/base/world.h"
#include "actors/ports/gateway.h"
#include "events/base/clock.h"
#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/domain/decision.h"
#include "events/raft/membership.h"
#include "events/views/view.h"

namespace skein {
namespace plan {
struct FreedAddress;
}

// ---- the write path ----

// One aggregate that a record changed, with what its followers need beside it.
struct FoldedChange {
  Change change;
  SpecPtr spec;  // of a task: the spec it was created with
};
struct FoldedRecord {
  RecordPtr record;
  std::vector<FoldedChange> changes;
};
using FoldedRecordPtr = std::shared_ptr<const FoldedRecord>;

// How a proposal ended. Errc::ok: committed and folded. outcome_unknown: the lead was lost with the proposal under way.
struct ProposalResult {
  std::uint64_t ticket = 0;
  Errc code = Errc::ok;
  std::string text;
  FoldedRecordPtr record;  // set when ok
};
using Proposer = serves<void(ProposalResult)>;

struct Propose {
  std::uint64_t ticket = 0;  // the proposer's own; comes back in the result
  std::shared_ptr<Decision> decision;
  Origin origin;
  Proposer proposer;
  Term term{};  // the lead it was decided in: refused in any other, whose log may hold what it did not see. 0: in any
};

// One manager more, less or raised; the decision may be empty.
struct ChangePeers {
  Propose propose;
  raft::MembershipChange change;
};
struct HandOver {};  // of the lead, to the manager that is best prepared; nothing if there is none
// Tells the log whether to hide values, and with which key. Sent before the first proposal of the term.
struct ValuePolicy {
  ClusterPtr cluster;
  Term term;
};
using ProposalTaker = serves<void(Propose), void(ChangePeers), void(HandOver), void(ValuePolicy)>;
struct LeadLog {  // as the actors of one lead know it
  ProposalTaker actor;
  Term term;
};
struct LeadLost {
  Term term;
};

// ---- leading ----

// The whole state as of the record that opened this peer's term: what the leader's actors start from.
struct LeaderSeed {
  Term term;
  LogIndex index;  // of that record
  ClusterPtr cluster;
  std::vector<NodePtr> nodes;
  std::vector<ServicePtr> services;
  std::vector<std::pair<TaskPtr, SpecPtr>> tasks;
  std::vector<NetworkPtr> networks;
  std::vector<Object> objects;  // of the generic kinds (events/views/aggregates.h)
  std::vector<RememberedCommand> commands;
  std::vector<std::string> removed_nodes;
  std::vector<AccessToken> access_tokens;
  std::uint32_t log_level = 0;
  std::shared_ptr<const std::vector<plan::FreedAddress>> freed_addresses;
  std::function<void(std::function<void(const View&)>)> read;  // later looks; the reader runs on the view's thread
};
struct Lead {
  std::shared_ptr<const LeaderSeed> seed;
  ProposalTaker log;
};
using FoldedRecords = std::shared_ptr<const std::vector<FoldedRecordPtr>>;
struct Folded {
  FoldedRecords records;
  std::vector<std::pair<std::size_t, ProposalResult>> results;  // position in records, result for its proposer
  std::vector<Proposer> proposers;                              // one for each result
  std::optional<std::pair<LogIndex, std::string>> digest;       // our state digest, to be recorded by the leader
};

using Reply = std::function<void(const Outcome&)>;  // called once, from any thread; may be empty

struct Submit {
  std::shared_ptr<const Command> command;
  Caller caller;
  Reply reply;
};

// Something for one aggregate's stream: a pure decision over its newest state, who asks, and whom to tell.
template <class State>
struct Ask {
  std::function<Result<Decision>(const State&, const DecideContext&)> decide;
  Origin origin;
  Reply reply;
};
template <class State>
struct StateChanged {
  std::shared_ptr<const State> state;
  bool removed = false;
};

// The actor of an aggregate at rest has nothing to do. It may stand for another one if nothing was sent to it since.
struct Passivated {
  std::string id;
  std::uint64_t handled = 0;  // asks it has taken in, in all its lives
};

// For a task by way of its service, the only one that knows where a task's actor is.
struct AskTask {
  std::string service_id;
  std::string task_id;
  Ask<Task> ask;
};
// For any other aggregate, by way of the leadership actor.
struct AskAggregate {
  std::string id;
  std::variant<Ask<Cluster>, Ask<Node>, Ask<Service>, Ask<Object>> ask;
  Aggregate kind = Aggregate::log;  // of the Object
};
struct CommandEnded {
  Term term;  // it was begun in
  Outcome outcome;
};
struct TaskChanged {
  TaskPtr task;
  SpecPtr spec;
  bool removed = false;
};
struct NodesChanged {
  std::shared_ptr<const NodeTable> nodes;
  std::string changed;  // id of the one that differs
};
// From a node's actor: where the manager half of that node listens (host:port); empty: it has none.
struct ManagerOffer {
  std::string node_id;
  std::string addr;
};
struct ServiceGone {
  std::string service_id;
};
// A service's tasks as the View has them, for its actor that had let go of them.
struct TasksRead {
  std::vector<std::pair<TaskPtr, SpecPtr>> tasks;
};
struct PassivateIfQuiet {
  std::uint64_t activity = 0;
};
// From a service whose update failed: back to the previous spec, with the ports and addresses that that one asks for.
struct RollBack {
  std::string service_id;
  std::uint64_t spec_version = 0;  // of the spec that failed; nothing happens if it is not the newest any more
  std::string why;                 // the message to show
  std::uint64_t cause = 0;
  Reply reply;
};
struct RollBackEnded {
  Outcome outcome;
};
struct ReconcileNow {
  std::uint64_t generation = 0;
};

// An actor that keeps tasks for its work lets go of them when nothing has happened for so long (service and node).
inline constexpr std::chrono::seconds kPassivateAfter{3};

using TaskRouter = serves<void(AskTask)>;
using NodeRouter = serves<void(AskTask), void(ManagerOffer), void(ReadLogsOf), void(LogCreditFor), void(Submit)>;
using ServiceActor = serves<void(Ask<Service>), void(StateChanged<Service>), void(TaskChanged), void(NodesChanged),
                            void(AskTask), void(ReconcileNow), void(Passivated), void(RollBackEnded), void(TasksRead),
                            void(PassivateIfQuiet), void(ProposalResult)>;
// For a service that is being created: its endpoint with all ports and virtual IPs, or why it gets none.
struct EndpointChosen {
  Term term;  // the command was begun in
  std::string command_id;
  Result<Endpoint> endpoint = Endpoint{};
};
using LeadershipActor =
    serves<void(Submit), void(Lead), void(LeadLost), void(Folded), void(AskTask), void(AskAggregate), void(Passivated),
           void(ServiceGone), void(RollBack), void(EndpointChosen), void(ManagerOffer), void(CommandEnded),
           void(Attends), void(NodeSaid), void(NodeHungUp), void(ReadLogsOf), void(LogCreditFor), void(ProposalResult)>;
using AggregateRouter = serves<void(AskAggregate)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ProposalResult)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Propose)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ChangePeers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::HandOver)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ValuePolicy)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LeadLost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Lead)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Folded)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Submit)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Ask<skein::Cluster>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Ask<skein::Node>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Ask<skein::Service>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Ask<skein::Task>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Ask<skein::Object>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::StateChanged<skein::Node>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::StateChanged<skein::Service>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Passivated)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AskTask)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AskAggregate)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::CommandEnded)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::EndpointChosen)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RollBack)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RollBackEnded)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TaskChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodesChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ManagerOffer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ServiceGone)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TasksRead)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::PassivateIfQuiet)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ReconcileNow)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::FoldedRecords)
