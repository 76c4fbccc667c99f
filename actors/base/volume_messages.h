// Volume messages: between a node's session and its volumes actor, and between the leader's node actors and the
// scheduler, which directs the volumes. They follow the rules in messages.h.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "actors/base/caf_compat.h"
#include "actors/ports/session_wire.h"

namespace skein {

// ---- on a node ----
struct VolumeSessionOpened {
  FromAgentSink to_leader;
};
struct VolumeOrdersTold {
  std::shared_ptr<const VolumeOrders> orders;
};
using VolumeOrderTaker = serves<void(VolumeSessionOpened), void(VolumeOrdersTold)>;

// ---- on the leader ----
// After each hello of a node's agent.
struct NodeKeepsVolumes {
  std::string node_id;
  ToAgentSink to_agent;  // null: its agent does not
};
struct VolumesReported {
  std::string node_id;
  std::shared_ptr<const VolumeReports> reports;
};
// Runs `act` on the receiving actor's thread: for timers, outcomes and reads of its part that directs the volumes.
struct VolumeStep {
  std::function<void()> act;
};
using VolumeListener = serves<void(NodeKeepsVolumes), void(VolumesReported)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::VolumeSessionOpened)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::VolumeOrdersTold)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodeKeepsVolumes)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::VolumesReported)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::VolumeStep)
