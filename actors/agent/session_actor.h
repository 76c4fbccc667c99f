// The session actor: this node's way to the manager that leads.
//
// stands for   the agent's end of its session: looking for the leader, attending, looking again
// receives     FromManager, SessionEnded   from the wire: what the manager asked says; those of an earlier attempt are
//                                          ignored
//              Reports          from the agent; lost without a session, told again by the agent when one opens
//              OwnProblems      from the node: what it finds wrong with itself
//              OwnPaths         from the tunnel actor: its paths to other nodes
//              HelloChanged     from the node: description, address, manager_addr
//              EndpointChanged      from the node: the manager half on this node has begun or ended
//              LookForLeader    from leadership on this node, which leads now: no need to wait or to ask others
//              LeaveSwarm       from the node: say so to the leader
//              MeshIsTrue       from the mesh: how far the kernel is true to the swarm's networks; said to the leader
//              ReadLogs, GiveLogCredit   from threads outside: logs of tasks on other nodes (agent_log_relay.h)
//              OwnContainersChanged   from the node: standalone containers, for the catalog; said to the leader
//              ReportAccesses   from the node: who did what on it; likewise
//              SessionTick      from itself: an answer, a heartbeat or the next round is due
//              WatchAgain       likewise: it is time to ask the machines that this node watches (node_watch.h)
// sends        SessionOpened, AssignmentsFor to the agent; NetworkChangesFor to the mesh; VolumeSessionOpened,
//              VolumeOrdersTold to the volumes actor
// supervised   by the root
// restarts as  the managers it was started with; nothing else is kept
// invariants   one attempt or session at a time; the highest term seen counts, a leader of an older one is left; a
//              manager on this node is asked first, by the same code: its endpoint is a wire without a cable
#pragma once
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/node_messages.h"
#include "actors/base/volume_messages.h"
#include "actors/ports/access_feed.h"
#include "actors/ports/catalog_feed.h"
#include "actors/ports/entry_proxy.h"

namespace caf {
class actor_system;
}

namespace skein {

// Without a leader for so long, a node reports it, and accepts the manager of an unconfirmed restore.
inline constexpr std::chrono::seconds kLeaderMissedAfter{10};
inline constexpr int kUnansweredMax = 3;  // heartbeats; then the leader is looked for elsewhere

struct SessionArgs {
  std::string node_id;
  wire::AgentHello hello;
  SessionWire* wire = nullptr;  // outlives the actor system; null: only this node's own manager can be asked
  std::vector<wire::ManagerAddress> managers;
  std::function<void(const wire::SwarmNews&)> on_news;  // may be empty
  AgentSession agent;
  NetworkFollower mesh;
  WorldPtr world;
  NodeLogs* logs = nullptr;  // of this node's containers; outlives the actor system
  std::function<void(const wire::AttachAnswer&)> on_attached = {};  // on this actor's thread
  CatalogFeed* catalog = nullptr;                                   // outlives the actor system; null: none
  AccessFeed* access = nullptr;                                     // likewise
  // Of a restored manager: ids of the other managers in its backup. Their addresses are never learned, because a
  // session with them would displace the node that the backup was taken from.
  std::vector<std::string> ignored_managers = {};
  VolumeOrderTaker volumes = {};  // null: this node keeps none
  EntryProxy* entry = nullptr;    // outlives the actor system; null: this node serves no routes
};

SessionActor spawn_session(caf::actor_system& system, SessionArgs args);

}  // namespace skein
