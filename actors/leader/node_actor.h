// The node actor: one machine as the leader sees it, and the leader's end of that machine's session.
//
// stands for   one node, its assignments and its session, on the leader, for one term
// receives     Ask<Node>            decisions about the node (availability, labels, role, removal)
//              StateChanged<Node>   the node after a record; `removed`: its session ends, its tasks are orphaned
//              TaskForNode          a task assigned to it, after a record; `removed`: reaped
//              Attends              its agent opened a session: answered with Welcome, SwarmNews, the complete set
//              NodeSaid             in that session: hello, reports, heartbeats
//              NodeHungUp           the session ended
//              NetworksTold         from the networks actor: the swarm's networks; told to the agent
//              TaskDrained          likewise: nobody sends that task anything new any more, it may be told to stop
//              SwarmChanged         managers, roots or the heartbeat's period; told to the agent
//              FlushAssignments     from itself: changes have gathered, send them
//              LookAtNode           from itself: it may be down, or down for so long that its tasks are given up
//              JudgeNode            likewise, behind all that its agent had sent by then
//              ReportRefused        from a task's decision: the log could not take it, try again
//              WatchOrder           from the watch actor: which machines its agent is to watch
//              MachineVerdict       likewise: its own machine is silent, answers again, or is gone for good
//              OthersArrive         likewise: it gets more time to open its session
//              SpendBudget          from itself: what its agent said and had to wait is due (node_budget.h)
//              CatalogTold          from the catalog actor: for an agent that follows the catalog
//              AccessesWritten      from itself: the log has what its agent said of accesses
//              ReadLogsOf, LogCreditFor, LogsRead   logs on their way (leader_log_relay.h)
//              ProposalResult       of its own proposals
// sends        NodeListens, AwaitRound, NodeIsTrue, DrainTask to the networks actor;
//              NodeStands, NodesFound to the watch actor;
//              FollowCatalog, CatalogReported to the catalog actor; NodeKeepsVolumes, VolumesReported to the scheduler;
//              AskTask, Resume, and Submit of accesses, to leadership; Propose to the log
// supervised   by leadership, which ends it with the term; rebuilt from the seed
// at rest      after kPassivateAfter without a change it lets go of its tasks, and reads them from the View when
//              it needs them; heartbeats do not
// invariants   at most one session; the agent gets one complete set first, then changes, in log order; reports about
//              tasks of other nodes are dropped; only changed verdicts enter the log, never heartbeats
#pragma once
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/catalog_messages.h"
#include "actors/base/node_messages.h"
#include "actors/base/route_messages.h"
#include "actors/base/volume_messages.h"
#include "actors/base/watch_messages.h"
#include "actors/plan/node/liveness.h"

namespace caf {
class local_actor;
}

namespace skein {

inline constexpr std::chrono::hours kOrphanAfter{24};  // down for so long: its tasks are given up (swarm-features 11)

struct NodeArgs {
  NodePtr node;
  std::vector<TaskForNode> tasks;
  std::shared_ptr<const SwarmFacts> facts;
  std::int64_t restart_grace_ns = plan::kRestartGraceDefault_ns;
  LeadLog log;
  WorldPtr world;
  NodeRouter router;
  NetworksActor networks;
  Term term;                                                   // of the lead it belongs to
  std::function<void(std::function<void(const View&)>)> read;  // LeaderSeed's
  bool hung_up = false;                                        // a manager whose process has ended, as this lead begins
  WatchActor watch;
  CatalogActor catalog;
  bool unheard = false;  // since the swarm was begun anew: Unknown until it is heard of
  VolumeListener volumes = {};
  RoutesActor routes = {};
  LeadershipActor leadership = {};  // whose mailbox the messages of its agent pass
};

NodeActor spawn_node(caf::local_actor& parent, NodeArgs args);

}  // namespace skein
