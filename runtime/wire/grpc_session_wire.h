// GrpcSessionWire: the port SessionWire over events/proto/wire.proto: an agent's sessions with managers elsewhere.
//
// One connection a session; any manager's certificate will do at the other end. A dead connection is noticed within
// eleven seconds. The session goes on under the credentials it was opened with, until the manager ends it because they
// have expired: the agent then dials again, with those it has by now.
// Threads: any but gRPC's for the destructor, which ends all sessions without another word to their sinks.
#pragma once
#include <memory>

#include "actors/ports/session_wire.h"
#include "runtime/system/published.h"
#include "runtime/wire/tcp_prober.h"
#include "runtime/wire/tls.h"

namespace skein {

class LiveCalls;

class GrpcSessionWire final : public SessionWire, public TcpProber {
 public:
  explicit GrpcSessionWire(CredentialsSource credentials);
  ~GrpcSessionWire() override;

  FromAgentSink dial(const std::string& addr, ToAgentSink told) override;
  FromAgentSink dial_through(const std::string& addr, ToAgentSink told) override;
  // By a manager, for the agent of another node: passes its session on to the leader at `addr`.
  FromAgentSink dial_for(const std::string& node_id, const std::string& addr, ToAgentSink told);
  // Later sessions of this node's agent end at once with this answer, which a manager has given in another call.
  void refuse_sessions(const Refusal& why) { refusal_.set(why); }

 private:
  const CredentialsSource credentials_;
  const std::shared_ptr<LiveCalls> calls_;
  Published<Refusal> refusal_;  // null: none
};

}  // namespace skein
