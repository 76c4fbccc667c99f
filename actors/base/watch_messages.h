// Watch messages: between the actors of the nodes and the watch actor, which finds machines that do not answer. They
// follow the rules in messages.h.
#pragma once
#include <cstdint>
#include <memory>
#include <string>

#include "actors/base/caf_compat.h"
#include "actors/plan/node/liveness_watch.h"
#include "events/proto/wire.pb.h"

namespace skein {

// For a node's agent; the node's actor passes it on.
struct WatchOrder {
  std::shared_ptr<const wire::ToAgent> message;
};
struct MachineVerdict {
  std::uint64_t session = 0;  // the node's newest when this was decided; void if the node has opened another one since
  plan::Suspect::State state = plan::Suspect::State::well;
  std::size_t witnesses = 0;  // that get no answer from it
};
struct OthersArrive {};  // to a node without a session (plan::TermArrivals)
using WatchListener = serves<void(WatchOrder), void(MachineVerdict), void(OthersArrive)>;

// The state of a node; sent whenever one of these fields changes.
struct NodeStands {
  std::string node_id;
  plan::WatchedNode now;
  std::uint64_t session = 0;
  WatchListener listener;  // empty: the node was removed
};
// What a node found out about other machines (wire::NodesSeen).
struct NodesFound {
  std::string watcher;
  std::shared_ptr<const wire::FromAgent> message;
};
struct WatchAgain {  // from a session actor to itself: probes are due
  std::uint64_t timer = 0;
};
struct WatchTick {
  std::uint64_t timer = 0;  // 0: collected orders are to be sent
};
using WatchActor = serves<void(NodeStands), void(NodesFound), void(WatchTick)>;

}  // namespace skein

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::WatchOrder)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::MachineVerdict)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::OthersArrive)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodeStands)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::NodesFound)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::WatchAgain)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(skein::WatchTick)
