// Network messages: what goes to and from the leader's networks actor. The rules are those of messages.h.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/scheduler_messages.h"
#include "actors/ports/session_wire.h"
#include "events/proto/mesh.pb.h"

namespace skein {

using PlacementSource = serves<void(NoAddress), void(PlaceNow)>;

// A task that found a node: give it addresses and have it assigned.
struct AssignOnNetworks {
  TaskPtr task;
  SpecPtr spec;
  std::string node_id;
  std::vector<GenericResource> generic;
  PlacementSource source;
  Origin origin;  // of the assignment
};

// Virtual addresses for what `spec` makes of the service. They stay its own until the log shows otherwise, or
// EndpointUnused says that it came to nothing.
struct WantVirtualIps {
  std::string service_id;
  std::shared_ptr<const ServiceSpec> spec;
  std::function<void(Result<std::vector<VirtualIp>>)> reply;  // on the networks actor's thread
};
struct EndpointUnused {
  std::string service_id;
};

// NetworkChanges, as they go to the agent: one message for all nodes that are told the same.
struct NetworksTold {
  Outgoing<wire::ToAgent> changes;  // without a message: the answer to AwaitRound
};
struct TaskDrained {
  std::string task_id;
};
using NetworkListener = serves<void(NetworksTold), void(TaskDrained)>;
// A node's session has opened: once the log says that it is not down, it is told the whole, then what changes.
struct NodeListens {
  std::string node_id;
  NetworkListener listener;
  std::shared_ptr<const wire::FromAgent> hello;
};
// A node actor has assignments, which can go out with the next changes of networks.
struct AwaitRound {
  NetworkListener listener;
};
// The node's kernel is true to what it was told up to this index.
struct NodeIsTrue {
  std::string node_id;
  std::uint64_t index = 0;
};
// A task is to stop since the record at `index`. Answered by TaskDrained when no node sends it anything new any more.
struct DrainTask {
  std::string task_id;
  std::uint64_t index = 0;
  NetworkListener listener;
};
// All containers of one node alone that are, or are to be, on networks of the swarm (named by id or name). Each is
// answered by an AttachAnswer.
struct AttachContainers {
  std::string node_id;
  std::vector<AttachedContainer> containers;
  ToAgentSink answers;
};
struct TellNodes {};
struct LookAtLeases {};
struct LookAtKeys {};

using NetworksActor = serves<void(FoldedRecords), void(AssignOnNetworks), void(WantVirtualIps), void(EndpointUnused),
                             void(NodeListens), void(AwaitRound), void(NodeIsTrue), void(DrainTask),
                             void(AttachContainers), void(TellNodes), void(LookAtLeases), void(LookAtKeys)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AssignOnNetworks)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::WantVirtualIps)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::EndpointUnused)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NetworksTold)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TaskDrained)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodeListens)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AwaitRound)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodeIsTrue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::DrainTask)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::AttachContainers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TellNodes)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LookAtLeases)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LookAtKeys)
