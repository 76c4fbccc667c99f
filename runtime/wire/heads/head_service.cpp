#include "runtime/wire/heads/head_service.h"

#include <utility>

#include "runtime/attempts/caught.h"
#include "runtime/grpc/unary_call.h"

namespace skein {
namespace {

wire::CopiedRecords to_message(const HistoryPiece& piece) {
  wire::CopiedRecords copied;
  copied.set_before_term(piece.before.term.value());
  copied.set_before_at_ns(piece.before.at_ns);
  copied.set_before_digest(piece.before.digest);
  for (const RecordPtr& record : piece.records) *copied.add_records() = *record;
  return copied;
}

}  // namespace

template <class Reply>
grpc::ServerUnaryReactor* HeadService::answer(grpc::CallbackServerContext& context, Reply* reply,
                                              std::function<Result<Reply>(HeadCosigner&)> work) {
  auto* const call = new UnaryCall<Reply>{reply};
  const auto answer = call->answer();
  if (const Result<PeerIdentity> caller = authorizer_.admit(context, WireCall::cosign); !caller) {
    answer(caller.refusal());
  } else if (!cosigner_) {
    answer(Refusal{Errc::unavailable, "this node does not sign heads of the log"});
  } else if (CallSlots::Slot slot = calls_.slots.for_head()) {
    calls_.threads.post([answer, cosigner = cosigner_, slot = std::move(slot), work = std::move(work)] {
      answer(caught([&] { return work(*cosigner); }));
    });
  } else {
    answer(Refusal{Errc::exhausted, "too many heads to sign at once; try again"});
  }
  return call;
}

grpc::ServerUnaryReactor* HeadService::Cosign(grpc::CallbackServerContext* context, const wire::HeadToCosign* request,
                                              wire::Cosignature* reply) {
  return answer<wire::Cosignature>(*context, reply,
                                   [text = request->text()](HeadCosigner& manager) { return manager.cosign(text); });
}

grpc::ServerUnaryReactor* HeadService::Copy(grpc::CallbackServerContext* context, const wire::RecordsToCopy* request,
                                            wire::CopiedRecords* reply) {
  return answer<wire::CopiedRecords>(
      *context, reply, [upto = LogIndex{request->upto()}](HeadCosigner& manager) -> Result<wire::CopiedRecords> {
        const Result<HistoryPiece> piece = manager.copy(upto);
        return piece ? Result<wire::CopiedRecords>{to_message(*piece)} : piece.refusal();
      });
}

}  // namespace skein
