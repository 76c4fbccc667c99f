// LeaderActors: what runs on a node only while it leads, and who is told what. The leadership actor's own data: made
// with the seed when a term opens, destroyed (and every child ended) when the lead is lost.
//
// A folded record goes to the service of each task that it changed, and to that task's node. Then its whole batch goes
// to the actors of term_actors.h, and then the caller sends the results to the proposers.
// Threads: the leadership actor's only. Errors: unknown ids are answered not_found through the ask's reply.
#pragma once
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "actors/base/aggregate_pool.h"
#include "actors/base/node_messages.h"
#include "actors/base/peer_table.h"
#include "actors/leader/admission.h"
#include "actors/leader/command_router.h"
#include "actors/leader/image_recorder.h"
#include "actors/leader/term_actors.h"
#include "actors/plan/node/open_sessions.h"
#include "actors/plan/node/root_change.h"
#include "actors/plan/service/node_subscribers.h"
#include "events/base/indexed_id_map.h"

namespace caf {
class local_actor;
}

namespace skein {

struct GroupArgs {
  std::string node_id;
  WorldPtr world;
  LeaderSeeker agent;  // this node's own
  LeadLog log;
  LeadershipActor self;
  std::shared_ptr<const PeerTable> table;
  std::shared_ptr<const LeaderSeed> seed;
  std::int64_t restart_grace_ns = 0;     // for a node whose daemon was killed
  std::uint64_t* last_ticket = nullptr;  // CommandParts
};

class LeaderActors {
 public:
  LeaderActors(caf::local_actor& parent, GroupArgs args);
  ~LeaderActors();
  LeaderActors(const LeaderActors&) = delete;
  LeaderActors& operator=(const LeaderActors&) = delete;

  void submit(const Submit& submit);
  void ended(const Outcome& outcome);  // of a command that was submitted; what it did is folded
  void roll_back(const RollBack& request) { commands_->services().roll_back(request); }
  void endpoint_chosen(const EndpointChosen& chosen) { commands_->services().endpoint_chosen(chosen); }
  void on_result(const ProposalResult& result) {
    commands_->on_result(result);
    images_->on_result(result);
  }
  void ask(AskTask ask);
  void ask(const AskAggregate& ask);
  void follow(const FoldedRecord& record);
  void end_batch(const FoldedRecords& records) { term_actors_->follow(records); }  // once all were followed
  void passivated(const Passivated& actor);
  void service_gone(const ServiceGone& gone);
  void offers(const ManagerOffer& offer);

  // Sessions of agents. A node that was removed is told so.
  void attend(const Attends& attends);
  void on_node_said(NodeSaid said);
  void on_node_hung_up(const NodeHungUp& hung_up);
  void on_image_seen(const ImageSeen& seen);
  void on_traffic_counted(const TrafficCounted& counted);
  void forward(const ReadLogsOf& read);
  void forward(const LogCreditFor& credit);

 private:
  CommandParts command_parts();
  void start_nodes();
  void start_services();
  void start_service(const std::string& id, ServicePtr service, std::vector<std::pair<TaskPtr, SpecPtr>> tasks);
  void start_node(const NodePtr& node, std::vector<TaskForNode> tasks);
  void tell_nodes();
  bool have_reported(const std::set<std::string>& node_ids) const;
  void refresh_nodes(const std::string& service_id, const ServiceActor& actor);
  void orphan(const TaskPtr& task);
  TaskForNode for_node(const TaskPtr& task, const SpecPtr& spec, bool removed) const;

  void follow(const FoldedChange& folded);
  void finish_root_change(std::uint64_t cause);
  void follow_cluster();
  void send_value_policy() const;
  void follow_node(const Change& change, const NodePtr& before);
  void follow_service(const Change& change);
  void follow_task(const FoldedChange& folded);

  caf::local_actor& parent_;
  GroupArgs args_;
  Term term_;
  std::uint64_t index_ = 0;  // of the newest record that was followed
  Admission admission_;
  std::optional<TermActors> term_actors_;  // once the log has the ValuePolicy for their proposals
  plan::RootChange root_change_;
  plan::NodeSubscribers node_subscribers_;
  plan::OpenSessions sessions_;
  std::function<void(std::function<void(const View&)>)> read_;  // the seed's
  std::shared_ptr<const SwarmFacts> facts_;                     // as the nodes were told
  IndexedIdMap<NodeActor> node_actors_;
  IndexedIdMap<ServiceActor> service_actors_;
  std::set<std::string> gone_services_;  // whose actors may still be asked (ServiceCommands::is_updating)
  std::shared_ptr<SpareActors<Task>> task_spares_;
  AggregatePool<Object> object_pool_;      // networks, and the generic kinds
  std::optional<CommandRouter> commands_;  // once the networks actor is there
  std::optional<ImageRecorder> images_;    // likewise
};

}  // namespace skein
