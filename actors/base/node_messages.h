// Node messages: what goes between the leader's node actor, this node's agent, its runners and the mesh. The rules are
// those of messages.h: plain structs, one way, what is large is shared and immutable.
#pragma once
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/base/messages.h"
#include "actors/base/network_messages.h"
#include "actors/ports/executor.h"
#include "actors/ports/network_plane.h"
#include "events/proto/session.pb.h"

namespace skein {

// ---- agents ----
struct TaskForNode {
  TaskPtr task;
  SpecPtr spec;
  bool removed = false;
  std::vector<std::pair<FilePtr, bool>> files;  // secrets (true) and configs that the spec refers to
  std::vector<NetworkPtr> node_networks{};      // its networks that are not overlays
  std::vector<AssignedVolumeHome> volume_homes{};
  std::shared_ptr<const ImagePin> adopted_image{};  // if its spec has no pin: what other tasks of that spec have run
};
struct FlushAssignments {};
struct MakeRoom {};
// A node's tasks as the View has them, for its actor that had let go of them.
struct NodeTasksRead {
  std::vector<TaskForNode> tasks;
};
struct PassivateNodeIfQuiet {
  std::uint64_t activity = 0;
};
struct AssignmentsFor {
  std::shared_ptr<const Assignments> assignments;
};
struct Reports {
  std::shared_ptr<const std::vector<TaskReport>> reports;
};
struct FlushReports {};

struct RunnerAssigned {
  AssignedTaskPtr task;
};
struct RunnerDismissed {};
struct RunnerTick {
  std::uint64_t generation = 0;
};
struct RunnerReport {
  std::string task_id;
  std::vector<TaskStatus> statuses;
  std::shared_ptr<const TaskFailureDescribed> failure;  // null: nothing was seen
  std::shared_ptr<const ExactImage> image = {};         // of its container; null: unknown
};
struct RunnerGone {
  std::string task_id;
};
struct ContainerAnswer {
  enum class Kind : unsigned char { prepared, started, stopped, removed };
  Kind kind = Kind::prepared;
  Result<ContainerInfo> info = ContainerInfo{};
};
struct HealthAnswer {
  Result<int> exit_code = 0;
};
struct ContainerExited {
  ContainerExit exit;
};

// ---- mesh ----
struct SandboxReady {
  Result<SandboxSeen> sandbox = SandboxSeen{};
};
struct SandboxQuiet {};
using SandboxUser = serves<void(SandboxReady), void(SandboxQuiet)>;
struct MeshAttach {
  WantedSandbox sandbox;
  SandboxUser user;
};
struct MeshAttachStandalone {
  WantedSandbox sandbox;
  std::function<void(Result<SandboxSeen>)> done;
};
struct MeshSync {
  std::function<void(Result<void>)> done;  // called when the kernel has what was asked for before
  bool applies = false;                    // also if nothing was asked for
};
// The node's agent starts in a swarm; with an empty id, the node has left it.
struct MeshSwarm {
  std::string node_id;
  std::vector<WantedSandbox> found;  // of tasks
  std::function<void(std::uint64_t)> on_true_to;
};
struct MeshServe {
  TaskId task;
  bool serving = false;
  SandboxUser user;
};
struct MeshDetach {
  TaskId task;
};
struct MeshDeadPaths {
  std::set<std::string> node_ids;  // all to which the tunnel has no path
};
// What the leader says of the swarm's networks, on its way to the mesh.
struct NetworkChangesFor {
  std::shared_ptr<const NetworkChanges> changes;
};
struct MeshApply {
  std::uint64_t timer = 0;  // 0: wants have gathered; else the timer's generation
};

// ---- handles ----
using RunnerActor = serves<void(RunnerAssigned), void(RunnerDismissed), void(RunnerTick), void(ContainerAnswer),
                           void(HealthAnswer), void(ContainerExited), void(SandboxReady), void(SandboxQuiet)>;
using RunnerParent = serves<void(RunnerReport), void(RunnerGone)>;
using NodeSession = serves<void(Reports)>;  // what an agent may say to the leader
struct SessionOpened {
  NodeSession session;
};
using AgentActor = serves<void(SessionOpened), void(AssignmentsFor), void(FlushReports), void(RunnerReport),
                          void(RunnerGone), void(ContainerExited)>;
using AgentSession = serves<void(SessionOpened), void(AssignmentsFor)>;  // what the leader may say to an agent
using NetworkFollower = serves<void(NetworkChangesFor)>;                 // and to its mesh
using SessionActor =
    serves<void(FromManager), void(SessionEnded), void(Reports), void(HelloChanged), void(EndpointChanged),
           void(LookForLeader), void(LeaveSwarm), void(MeshIsTrue), void(SessionTick), void(ReadLogs),
           void(GiveLogCredit), void(OwnContainersChanged), void(ReportAccesses)>;
using MeshActor = serves<void(MeshAttach), void(MeshServe), void(MeshDetach), void(NetworkChangesFor), void(MeshApply),
                         void(MeshAttachStandalone), void(MeshSync), void(MeshSwarm), void(MeshDeadPaths)>;
using NodeActor =
    serves<void(Ask<Node>), void(StateChanged<Node>), void(TaskForNode), void(FlushAssignments), void(Attends),
           void(NodeSaid), void(NodeHungUp), void(SwarmChanged), void(NetworksTold), void(TaskDrained), void(MakeRoom),
           void(NodeTasksRead), void(PassivateNodeIfQuiet), void(LookAtNode), void(ReportRefused), void(ReadLogsOf),
           void(LogCreditFor), void(LogsRead), void(ProposalResult)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TaskForNode)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::FlushAssignments)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MakeRoom)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodeTasksRead)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::PassivateNodeIfQuiet)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AssignmentsFor)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::Reports)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::FlushReports)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RunnerAssigned)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RunnerDismissed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RunnerTick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RunnerReport)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RunnerGone)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ContainerAnswer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::HealthAnswer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ContainerExited)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::SandboxReady)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::SandboxQuiet)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MeshAttach)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MeshAttachStandalone)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MeshSync)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MeshSwarm)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MeshDeadPaths)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MeshServe)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MeshDetach)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NetworkChangesFor)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MeshApply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::SessionOpened)
