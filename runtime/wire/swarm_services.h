// The server side of events/proto/wire.proto on a manager: Raft, Leader and Session, each passed to the
// ManagerEndpoint.
//
// Reactors only copy messages in and out. Without an endpoint (this node is no manager) callers are told so. Threads:
// gRPC's.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "actors/ports/manager_endpoint.h"
#include "events/proto/wire.grpc.pb.h"
#include "runtime/wire/call_authorizer.h"
#include "runtime/wire/direct/direct_server.h"
#include "runtime/wire/grpc_session_wire.h"

namespace skein {

// A manager of this swarm has called and says where it listens.
using PeerHeard = std::function<void(const std::string& node_id, const std::string& addr)>;
using EndpointSource = std::function<std::shared_ptr<ManagerEndpoint>()>;  // nullptr: not a manager

class RaftService final : public wire::Raft::CallbackService {
 public:
  RaftService(const CallAuthorizer& authorizer, EndpointSource endpoint, PeerHeard heard, DirectServer& direct)
      : authorizer_{authorizer}, endpoint_{std::move(endpoint)}, heard_{std::move(heard)}, direct_{direct} {}
  grpc::ServerBidiReactor<wire::RaftBatch, wire::Delivered>* Deliver(grpc::CallbackServerContext* context) override;

 private:
  const CallAuthorizer& authorizer_;
  const EndpointSource endpoint_;
  const PeerHeard heard_;  // may be empty
  DirectServer& direct_;
};

class LeaderService final : public wire::Leader::CallbackService {
 public:
  LeaderService(const CallAuthorizer& authorizer, EndpointSource endpoint)
      : authorizer_{authorizer}, endpoint_{std::move(endpoint)} {}
  grpc::ServerUnaryReactor* Submit(grpc::CallbackServerContext* context, const wire::ForwardedCommand* request,
                                   Outcome* reply) override;

 private:
  const CallAuthorizer& authorizer_;
  const EndpointSource endpoint_;
};

// Its streams carry bytes, for buffer_for_agent().
using RawSessionService =
    wire::Session::WithRawCallbackMethod_Attend<wire::Session::WithRawCallbackMethod_AttendThrough<
        wire::Session::WithRawCallbackMethod_AttendFor<wire::Session::Service>>>;

class SessionService final : public RawSessionService {
 public:
  using Reactor = grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>;

  SessionService(const CallAuthorizer& authorizer, EndpointSource endpoint, CredentialsSource credentials)
      : authorizer_{authorizer}, endpoint_{std::move(endpoint)}, to_leader_{std::move(credentials)} {}
  Reactor* Attend(grpc::CallbackServerContext* context) override { return attend(*context, false); }
  Reactor* AttendThrough(grpc::CallbackServerContext* context) override { return attend(*context, true); }
  Reactor* AttendFor(grpc::CallbackServerContext* context) override;

 private:
  Reactor* attend(grpc::CallbackServerContext& context, bool pass_on);

  const CallAuthorizer& authorizer_;
  const EndpointSource endpoint_;
  GrpcSessionWire to_leader_;  // for sessions that are passed on
};

}  // namespace skein
