// CommandRouter: finds out where a command is decided that no actor of term_actors.h takes.
//
//   services                 ServiceCommands
//   changes of secrets and configs: FileCommands
//   a new object of any other kind: ObjectCreator, after its name was claimed
//   accesses: also ObjectCreator, because no aggregate changes
//   everything else          the actor of the aggregate that changes, with the facts from the admission that it needs
//
// A command that needs no facts has no case here: `decide` of its row (events/views/aggregates.h) takes it.
//
// Part of the leadership actor; used on its thread only. A command is answered once, through its Submit::reply.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "actors/leader/admission.h"
#include "actors/leader/cluster_upgrade.h"
#include "actors/leader/command_parts.h"
#include "actors/leader/file_commands.h"
#include "actors/leader/object_creator.h"
#include "actors/leader/service_commands.h"
#include "events/domain/node.h"

namespace skein {

class CommandRouter {
 public:
  CommandRouter(CommandParts parts, Admission& admission)
      : parts_{std::move(parts)}, admission_{admission}, creator_{parts_}, services_{parts_, admission_, creator_} {}
  CommandRouter(const CommandRouter&) = delete;
  CommandRouter& operator=(const CommandRouter&) = delete;

  void submit(const Submit& submit);
  void ended(const Outcome& outcome);  // of a submitted command, after its record was folded
  void on_result(const ProposalResult& result) { creator_.on_result(result); }
  void follow(const FoldedRecord& record);  // after the admission has followed it
  ServiceCommands& services() { return services_; }

 private:
  template <class State, class Decide>
  void ask(const Submit& submit, const std::string& id, Aggregate kind, Decide decide);
  // For networks and volumes. Calls decide(const State&, const DecideContext&).
  template <class State, class Decide>
  void create_object(const Submit& submit, Aggregate kind, const std::string& name, const Decide& decide);
  void refuse(const Submit& submit, const Refusal& why) const;

  void submit_by_row(const Submit& submit);
  void log_access(const Submit& submit);
  void erase_values(const Submit& submit);
  void finish_erasure(const Submit& submit);
  void submit_to_cluster(const Submit& submit);
  void create_volume(const Submit& submit);
  void release_volume(const Submit& submit);
  void change_tags(const Submit& submit);
  void submit_to_node(const Submit& submit);
  node::NodeFacts node_facts(const std::string& id) const;
  void promote_service(const Submit& submit);
  void join_node(const Submit& submit);
  void create_network(const Submit& submit);
  void remove_network(const Submit& submit);

  const CommandParts parts_;
  Admission& admission_;
  ObjectCreator creator_;
  ServiceCommands services_;
  FileCommands files_{parts_, admission_, creator_, services_};
  std::map<std::string, std::string> demotions_;  // in progress: node id by command id
  ClusterUpgrade upgrade_{parts_, admission_};
};

}  // namespace skein
