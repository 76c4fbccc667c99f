// NodeSystem: the actors of one node of a swarm, in two halves. They run in the daemon's NodeActors, one NodeSystem at
// a time. The supervision tree:
//
//   root -> { agent -> runners } · { session } · { volumes }                                  every node, always
//        -> { log, view, forwarder }                                                        managers
//        -> { leadership -> membership, scheduler, networks, reaper, watch, catalog,
//                           nodes, services, aggregates }                                   the leader
//
// The agent half lives as long as this object. The manager half (actors/manager/manager_actors.h) comes and goes with
// the node's role while containers run on. If an actor right below the root ends by itself, or a handler throws, the
// process ends: the state is in the log, and a restart folds it again. Ownership: raw pointers in the parts are the
// caller's and outlive this; the log is shared with whoever still reads it. Threads: any; one change of role at a time;
// never from an actor.
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/manager/manager_parts.h"
#include "actors/ports/access_feed.h"
#include "actors/ports/catalog_feed.h"
#include "actors/ports/executor.h"
#include "actors/ports/gateway.h"
#include "actors/ports/manager_endpoint.h"
#include "actors/ports/network_plane.h"
#include "actors/ports/peer_wire.h"
#include "actors/ports/remote_logs.h"
#include "actors/ports/session_wire.h"
#include "events/base/clock.h"
#include "events/base/rng.h"
#include "events/store/event_log.h"
#include "events/store/log_level.h"
#include "events/views/view.h"

namespace skein {

class EntryProxy;
class NodeActors;
class VolumeStore;

struct NodeParts {
  std::string node_id;
  std::string addr;  // where other nodes reach this machine
  Executor* executor = nullptr;
  NodeActors* actors = nullptr;    // with a mesh that has been started
  NodeLogs* logs = nullptr;        // of this node's containers, for users of other nodes; null: none
  CatalogFeed* catalog = nullptr;  // as long as this; null: the leader hears of no standalone containers
  AccessFeed* access = nullptr;    // likewise; null: nobody is told who did what here
  VolumeStore* volumes = nullptr;  // likewise; null: this node keeps no volumes of the cluster
  EntryProxy* entry = nullptr;     // likewise; null: this node serves no routes
  const Clock* clock = nullptr;
  std::function<std::unique_ptr<Rng>()> make_rng;
  NodeDescription description;
  std::vector<FoundContainer> found;                    // what Executor::recover() said
  std::vector<WantedSandbox> found_sandboxes;           // and the sandboxes those live in
  SessionWire* sessions = nullptr;                      // how its agent reaches a leader elsewhere; null: it cannot
  std::vector<wire::ManagerAddress> managers;           // where to look for the leader first
  std::vector<std::string> ignored_managers;            // as in SessionArgs
  std::function<void(const wire::SwarmNews&)> on_news;  // any thread: managers, roots, the role wanted for this node
  std::function<void(const Refusal&)> give_up;          // the log can no longer be trusted or written
};

class NodeSystem {
 public:
  static std::unique_ptr<NodeSystem> start(NodeParts parts);
  ~NodeSystem();  // stop()
  NodeSystem(const NodeSystem&) = delete;
  NodeSystem& operator=(const NodeSystem&) = delete;

  // Recovers from the log and takes part in consensus. A manager that is alone is ready to be read when this returns.
  // Refused: the log cannot be read. REQUIRES: it is no manager now.
  Result<void> start_manager(ManagerParts parts);
  // If this manager leads, another is asked to, and this returns when that one does (or after a moment in vain). To be
  // called while the other managers can still reach this one. REQUIRES: nothing else changes its role meanwhile.
  void hand_over();
  // Back to the agent half alone; a leader hands over first. Callers that still hold the gateway or the endpoint get
  // "unavailable"; tails end.
  void stop_manager();

  std::shared_ptr<Gateway> gateway() const;           // null unless a manager
  std::shared_ptr<ManagerEndpoint> endpoint() const;  // likewise

  void show(NodeDescription now);       // what this machine and its certificate are now; the leader hears of changes
  void show_problems(ProblemList all);  // that this node finds in itself; any thread
  void leave();                         // tells the leader that this node leaves for good; stop() is to follow
  void announce_shutdown();             // tells it that the containers are about to be stopped; any thread
  void stop();                          // ends all actors and waits for them; containers run on

 private:
  class Impl;
  explicit NodeSystem(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}
  std::shared_ptr<Impl> impl_;  // shared with gateways that are still held
};

}  // namespace skein
