// SessionWire: an agent's session with the manager that leads. A port: no CAF here. Both ends are sinks: what one side
// puts in comes out of the other's, in order, or the session ends. runtime/wire implements it over gRPC, tests/support
// in memory; a leader's own agent is joined to it by handing the two sinks to each other.
//
// Threads: any; no call blocks. A sink is told at most one end, and nothing after it. Messages are shared, not copied.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "events/proto/wire.pb.h"
#include "events/views/outgoing.h"

namespace skein {

template <class Message>
class Sink {
 public:
  virtual ~Sink() = default;
  virtual void put(std::shared_ptr<const Message> message) = 0;
  // In this order, and if possible in one write.
  virtual void put_all(std::vector<Outgoing<Message>> messages) {
    for (const Outgoing<Message>& each : messages) put(each.whole());
  }
  virtual void end(const Refusal& why) = 0;  // the session is over
  // As end(), but what has not been sent is dropped. An attempt that went on would later replace the node's session.
  virtual void cancel(const Refusal& why) { end(why); }
};
using ToAgentSink = std::shared_ptr<Sink<wire::ToAgent>>;
using FromAgentSink = std::shared_ptr<Sink<wire::FromAgent>>;

class SessionWire {
 public:
  virtual ~SessionWire() = default;
  // Opens a session with the manager at `addr` ("host:port"). What it says goes into `told`, which also learns if it
  // cannot be reached (unavailable) or does not take this node (unauthenticated, forbidden).
  virtual FromAgentSink dial(const std::string& addr, ToAgentSink told) = 0;
  // The same, but a manager that does not lead passes the session on to the leader, if the wire supports that.
  virtual FromAgentSink dial_through(const std::string& addr, ToAgentSink told) { return dial(addr, std::move(told)); }
};

}  // namespace skein
