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
#include "actors/base/proposal_messages.h"
#include "actors/base/session_messages.h"
#include "actors/base/world.h"
#include "actors/ports/gateway.h"
#include "events/base/clock.h"
#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/domain/decision.h"
#include "events/proto/routes.pb.h"
#include "events/raft/membership.h"
#include "events/views/view.h"

namespace skein {
namespace plan {
struct FreedAddress;
}

// ---- leading ----

// The whole state as of the record that opened this peer's term: what the leader's actors start from.
struct LeaderSeed {
  Term term;
  LogIndex index;  // of that record
  ClusterPtr cluster;
  Singletons singletons;
  std::vector<NodePtr> nodes;
  std::vector<ServicePtr> services;
  std::vector<std::pair<TaskPtr, SpecPtr>> tasks;
  std::vector<NetworkPtr> networks;
  std::vector<Object> objects;  // of the generic kinds (events/views/aggregates.h)
  std::vector<RememberedCommand> commands;
  std::vector<std::string> removed_nodes;
  std::vector<ServiceImages> service_images;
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
  std::string fingerprint = {};                  // for the record's origin; set by the leader (command_ledger.h)
  std::shared_ptr<const Origin> of_revert = {};  // set for a step of a revert; merged into the record's origin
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
  std::uint64_t index = 0;  // of the record; set if `removed`
};

// The actor of an aggregate at rest has nothing to do. It may stand for another one if nothing was sent to it since.
struct Passivated {
  std::string id;             // key_in_pool()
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
  std::variant<Ask<Node>, Ask<Service>, Ask<Object>> ask;
  Aggregate kind = Aggregate::log;  // of the Object
};
// For any kind but nodes, services and tasks. The cluster and the singletons are found without their id.
template <class State>
AskAggregate ask_object(Aggregate kind, std::string id, Ask<State> ask) {
  auto decide = [typed = std::move(ask.decide)](const Object& object, const DecideContext& context) {
    return typed(*object.as<State>(), context);
  };
  return {std::move(id), Ask<Object>{std::move(decide), std::move(ask.origin), std::move(ask.reply)}, kind};
}
inline AskAggregate ask_cluster(Ask<Cluster> ask) { return ask_object(Aggregate::cluster, {}, std::move(ask)); }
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
  std::string changed;      // id of the one that differs
  std::uint64_t index = 0;  // of the record
};
// From a node's actor: where the manager half of that node listens (host:port); empty: it has none.
struct ManagerOffer {
  std::string node_id;
  std::string addr;
};
// From a node's actor: the image that its agent reports for a task.
struct ImageSeen {
  std::string service_id;
  ImageRan ran;
  bool has_just_started = false;  // else the report is repeated
  Origin origin;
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
  Origin origin;
  Reply reply;
};
struct RollBackEnded {
  Outcome outcome;
};
// For a service's actor, while its canary is active: what one entry node has counted since its last report.
struct TrafficCounted {
  std::string service_id;
  std::vector<TaskTraffic> tasks;
  std::string node_name;
  std::uint64_t usual_requests = 0, usual_failed = 0;  // of the service, while it has worked
};
struct ReconcileNow {
  std::uint64_t generation = 0;
};

// An actor that keeps tasks for its work lets go of them when nothing has happened for so long (service and node).
inline constexpr std::chrono::seconds kPassivateAfter{3}, kPassivateBusyAfter{15};

using TaskRouter = serves<void(AskTask)>;
using TrafficRouter = serves<void(TrafficCounted)>;
using NodeRouter =
    serves<void(AskTask), void(ImageSeen), void(ManagerOffer), void(ReadLogsOf), void(LogCreditFor), void(Submit)>;
using ServiceActor = serves<void(Ask<Service>), void(StateChanged<Service>), void(TaskChanged), void(NodesChanged),
                            void(AskTask), void(ReconcileNow), void(Passivated), void(RollBackEnded), void(TasksRead),
                            void(PassivateIfQuiet), void(TrafficCounted), void(ProposalResult)>;
// For a service that is being created: its endpoint with all ports and virtual IPs, or why it gets none.
struct EndpointChosen {
  Term term;  // the command was begun in
  std::string command_id;
  Result<Endpoint> endpoint = Endpoint{};
};
// Runs `act` on the leadership actor's thread if it still leads in `term`: for timers and reads of its parts.
struct Resume {
  Term term;
  std::function<void()> act;
};
using LeadershipActor =
    serves<void(Submit), void(Lead), void(LeadLost), void(Folded), void(AskTask), void(AskAggregate), void(Passivated),
           void(ServiceGone), void(RollBack), void(EndpointChosen), void(ImageSeen), void(ManagerOffer),
           void(CommandEnded), void(Attends), void(NodeSaid), void(NodeHungUp), void(ReadLogsOf), void(LogCreditFor),
           void(TrafficCounted), void(ProposalResult), void(Resume)>;
using AggregateRouter = serves<void(AskAggregate)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Lead)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Folded)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Submit)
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
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Resume)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RollBack)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RollBackEnded)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TaskChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodesChanged)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ManagerOffer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ImageSeen)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ServiceGone)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TasksRead)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::PassivateIfQuiet)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TrafficCounted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ReconcileNow)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::FoldedRecords)
