// EnrollService: the calls of Enroll in events/proto/wire.proto, handed to an Enroller.
//
// An Enroller waits for the log, so each call needs a slot of BlockingCalls (exhausted: none is free). A call whose
// commit never comes ends with the actor system that owes it. Threads: gRPC's.
#pragma once
#include <functional>
#include <memory>

#include "events/proto/wire.grpc.pb.h"
#include "runtime/wire/blocking_calls.h"
#include "runtime/wire/call_authorizer.h"
#include "runtime/wire/enroll/enroller.h"

namespace skein {

class EnrollService final : public wire::Enroll::CallbackService {
 public:
  // `on_refused` may be empty.
  EnrollService(const CallAuthorizer& authorizer, std::shared_ptr<Enroller> enroller, BlockingCalls& calls,
                OnCertificateRefused on_refused)
      : authorizer_{authorizer}, enroller_{std::move(enroller)}, calls_{calls}, on_refused_{std::move(on_refused)} {}

  grpc::ServerUnaryReactor* Trust(grpc::CallbackServerContext* context, const wire::TrustRequest* request,
                                  wire::TrustReply* reply) override;
  grpc::ServerUnaryReactor* Join(grpc::CallbackServerContext* context, const wire::JoinRequest* request,
                                 wire::JoinReply* reply) override;
  grpc::ServerUnaryReactor* Renew(grpc::CallbackServerContext* context, const wire::RenewRequest* request,
                                  wire::Certificate* reply) override;
  grpc::ServerUnaryReactor* Readmit(grpc::CallbackServerContext* context, const wire::ReadmitRequest* request,
                                    wire::Certificate* reply) override;

 private:
  // Answers `reply` with what `ask` returns, if the caller may do this.
  template <class Reply>
  grpc::ServerUnaryReactor* run(grpc::CallbackServerContext& context, WireCall call, Reply* reply,
                                std::function<Result<Reply>(Enroller&, const PeerIdentity&)> ask);

  const CallAuthorizer& authorizer_;
  const std::shared_ptr<Enroller> enroller_;
  BlockingCalls& calls_;
  const OnCertificateRefused on_refused_;
};

}  // namespace skein
