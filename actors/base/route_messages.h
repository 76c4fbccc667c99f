// Route messages: to and from the leader's routes actor. They follow the rules in messages.h.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/base/network_messages.h"
#include "actors/ports/session_wire.h"

namespace skein {

struct RouteStates {
  std::shared_ptr<const std::vector<FoldedChange>> states;
};
// After each hello of a node's agent, and when its session ends.
struct NodeServesRoutes {
  std::string node_id;
  std::uint64_t session = 0;
  ToAgentSink to_agent;      // null: there is no session, or its agent does not serve routes
  bool lacks_proxy = false;  // the latter
};
struct RoutesReported {
  std::string node_id;
  std::uint64_t session = 0;
  std::shared_ptr<const RouteReport> report;
};
// A task of a service with routes is to stop. It goes on to the networks actor when no entry node has a request for it.
struct DrainRequests {
  DrainTask task;
};
struct TellEntries {};
struct LookAtDrains {};

using RoutesActor = serves<void(FoldedRecords), void(RouteStates), void(NodeServesRoutes), void(RoutesReported),
                           void(DrainRequests), void(Submit), void(TellEntries), void(LookAtDrains)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RouteStates)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodeServesRoutes)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::RoutesReported)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::DrainRequests)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TellEntries)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::LookAtDrains)
