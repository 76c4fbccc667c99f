// Tunnel messages: to a node's tunnel actor, and from there to its session. They follow the rules in messages.h.
#pragma once
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors/base/caf_compat.h"
#include "actors/ports/tunnel_port.h"
#include "events/proto/tunnel.pb.h"

namespace skein {

class SwarmNetworks;

struct OwnPaths {
  std::shared_ptr<const PathReport> report;
};
// The actor that spawn_session() returns serves this, too.
using OwnPathsTaker = serves<void(OwnPaths)>;

struct TunnelNetworks {
  std::string node_id;  // empty: the node is in no swarm
  std::shared_ptr<const SwarmNetworks> state;
};
struct ReportPathsTo {
  OwnPathsTaker session;  // null: to nobody
};
struct ReportDeadPathsTo {
  std::function<void(std::set<std::string>)> take;  // the ids of those nodes, whenever they change
};
struct TunnelHeard {
  std::vector<TunnelDatagram> datagrams;
};
struct TunnelLooked {
  std::shared_ptr<const TunnelSeen> seen;
};
struct TunnelTick {};
using TunnelActor = serves<void(TunnelNetworks), void(ReportPathsTo), void(ReportDeadPathsTo), void(TunnelHeard),
                           void(TunnelLooked), void(TunnelTick)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::OwnPaths)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TunnelNetworks)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ReportPathsTo)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::ReportDeadPathsTo)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TunnelHeard)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TunnelLooked)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::TunnelTick)
