// HeadService: Heads in events/proto/heads.proto, for managers. Each call reads the log, so it needs a slot of
// BlockingCalls (exhausted: try again). Threads: gRPC's.
#pragma once
#include <functional>
#include <memory>

#include "events/proto/heads.grpc.pb.h"
#include "runtime/wire/blocking_calls.h"
#include "runtime/wire/call_authorizer.h"
#include "runtime/wire/heads/head_cosigner.h"

namespace skein {

class HeadService final : public wire::Heads::CallbackService {
 public:
  // `cosigner` null: this node signs no heads.
  HeadService(const CallAuthorizer& authorizer, std::shared_ptr<HeadCosigner> cosigner, BlockingCalls& calls)
      : authorizer_{authorizer}, cosigner_{std::move(cosigner)}, calls_{calls} {}
  grpc::ServerUnaryReactor* Cosign(grpc::CallbackServerContext* context, const wire::HeadToCosign* request,
                                   wire::Cosignature* reply) override;
  grpc::ServerUnaryReactor* Copy(grpc::CallbackServerContext* context, const wire::RecordsToCopy* request,
                                 wire::CopiedRecords* reply) override;

 private:
  // Answers with what `work` returns, or with the reason why it is not started.
  template <class Reply>
  grpc::ServerUnaryReactor* answer(grpc::CallbackServerContext& context, Reply* reply,
                                   std::function<Result<Reply>(HeadCosigner&)> work);

  const CallAuthorizer& authorizer_;
  const std::shared_ptr<HeadCosigner> cosigner_;
  BlockingCalls& calls_;
};

}  // namespace skein
