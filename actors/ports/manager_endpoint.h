// ManagerEndpoint: what other nodes may ask of this manager, once runtime/wire has read from their certificate who they
// are. A port: implemented by the actor system, called by the wire (and by the wires of tests). No CAF here.
//
// Exists while this node is a manager. Threads: any; every call returns at once.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/gateway.h"
#include "actors/ports/session_wire.h"
#include "events/raft/message.h"

namespace skein {

class ManagerEndpoint {
 public:
  virtual ~ManagerEndpoint() = default;

  // From another manager's Raft. Messages that are not ours or make no sense are dropped with a warning.
  virtual void deliver(std::vector<raft::Message> messages) = 0;

  // The connection on which `node_id` sent its messages broke: its process may have ended. A hint, never needed and
  // never harmful; if that manager leads, the others look for a new leader now and not when they miss its heartbeats.
  virtual void hung_up(const std::string& node_id) = 0;

  // A command that another manager was given. unavailable: this one does not lead.
  virtual void take_forwarded(Command command, const Caller& caller, std::function<void(const Outcome&)> reply) = 0;

  // The agent of `node_id` has dialled. What it says is to be put into the returned sink, the answers come out of
  // `answers`: a Welcome, or, if this manager does not lead, SwarmNews and the end.
  virtual FromAgentSink attend(const std::string& node_id, ToAgentSink answers) = 0;

  // host:port of the manager that leads; empty if that is this one, or unknown.
  virtual std::string other_leader() const { return {}; }
};

}  // namespace skein
