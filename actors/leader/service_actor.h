// The service actor: keeps one service's tasks as its spec wants them.
//
// stands for   one service and all its tasks, on the leader, for one term
// receives     Ask<Service>          decisions about the service itself (update, removal, progress, new tasks)
//              StateChanged<Service> the service after a record; removed: its tasks must go
//              TaskChanged           one of its tasks after a record
//              NodesChanged          the node table; without an id if no change concerned it (node_subscribers.h)
//              AskTask               something for one of its tasks: wakes that task's actor
//              ReconcileNow          from the turn actor, or a timer: plan for all changes so far
//              Passivated                 a task's actor has nothing left to do
//              RollBackEnded         leadership has carried out its RollBack, or says why not
//              TrafficCounted        requests of its tasks, by which its canary is judged
//              ProposalResult        of its own proposals
// sends        Propose to the log; Ask<Task> to its tasks' actors; to leadership RollBack, and ServiceGone when nothing
//              is left; WantTurn to the turn actor; Resume to leadership, by `ask_reported`
// supervised   by leadership, which ends it with the term; rebuilt from the seed
// at rest      a service in which nothing is to be done lets go of its tasks after kPassivateAfter and reads them from
// the
//              View when something stirs it: a million settled tasks must not be kept twice
// invariants   one proposal in flight for the service's stream, new tasks included; a change that is under way is not
// made
//              again; one timer (older generations are ignored)
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/base/messages.h"
#include "actors/base/spare_actors.h"
#include "actors/leader/turn_actor.h"

namespace caf {
class local_actor;
}

namespace skein {

using ServiceParent = serves<void(ServiceGone), void(RollBack)>;

struct ServiceArgs {
  std::string id;
  ServicePtr service;  // nullptr: it was removed, its tasks are left
  std::vector<std::pair<TaskPtr, SpecPtr>> tasks;
  std::shared_ptr<const NodeTable> nodes;
  LeadLog log;
  WorldPtr world;
  ServiceParent parent;
  std::string node_id;                                         // this manager's
  std::function<void(std::function<void(const View&)>)> read;  // LeaderSeed's
  bool is_new = false;                                         // `service` is as its first record has made it
  TurnActor turns;
  std::shared_ptr<SpareActors<Task>> spares;
  // Asks leadership whether all these nodes report to it at present. The answer comes on another thread.
  std::function<void(std::set<std::string> node_ids, std::function<void(bool)> answer)> ask_reported = {};
};

ServiceActor spawn_service(caf::local_actor& parent, ServiceArgs args);

}  // namespace skein
