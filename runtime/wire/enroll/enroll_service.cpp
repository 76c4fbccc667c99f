#include "runtime/wire/enroll/enroll_service.h"

#include <string>
#include <utility>

#include "runtime/attempts/caught.h"
#include "runtime/grpc/unary_call.h"

namespace skein {
namespace {

// "ipv4:10.0.0.1:4711" -> "10.0.0.1"; "ipv6:%5Bfe80::1%5D:4711" -> "fe80::1".
std::string host_of(const std::string& peer) {
  std::string host = peer.substr(peer.find(':') + 1);
  host.resize(std::min(host.size(), host.rfind(':')));
  for (const std::string bracket : {"%5B", "%5D", "[", "]"})
    if (const std::size_t at = host.find(bracket); at != std::string::npos) host.erase(at, bracket.size());
  return host;
}

// Not of trouble that passes, such as a manager without a leader.
bool is_denial(Errc code) {
  return code == Errc::invalid || code == Errc::forbidden || code == Errc::unauthenticated || code == Errc::removed;
}

void tell_refused(const OnCertificateRefused& told, const std::string& address, WireCall call, const Refusal& why) {
  if (!told || call == WireCall::trust || !is_denial(why.code)) return;
  NodeAccess access;
  access.mutable_access()->set_action(call == WireCall::join ? "swarm join" : "certificate renew");
  access.mutable_access()->set_refusal(why.text);
  told(address, std::move(access));
}

}  // namespace

template <class Reply>
grpc::ServerUnaryReactor* EnrollService::run(grpc::CallbackServerContext& context, WireCall call, Reply* reply,
                                             std::function<Result<Reply>(Enroller&, const PeerIdentity&)> ask) {
  auto* const answered = new UnaryCall<Reply>{reply};
  const auto answer = [reply_with = answered->answer(), told = on_refused_, from = host_of(context.peer()),
                       call](const Result<Reply>& result) {
    if (!result) tell_refused(told, from, call, result.refusal());
    reply_with(result);
  };
  Result<PeerIdentity> caller = authorizer_.admit(context, call);
  if (!caller) {
    answer(caller.refusal());
    return answered;
  }
  CallSlots::Slot slot =
      caller->node_id.empty() ? calls_.slots.for_unauthenticated(host_of(context.peer())) : calls_.slots.for_node();
  if (!slot) {
    answer(Refusal{Errc::exhausted, "too many nodes ask for certificates at once; try again"});
    return answered;
  }
  calls_.threads.post([answer, ask = std::move(ask), caller = *std::move(caller), enroller = enroller_,
                       slot = std::move(slot)] { answer(caught([&] { return ask(*enroller, caller); })); });
  return answered;
}

grpc::ServerUnaryReactor* EnrollService::Trust(grpc::CallbackServerContext* context, const wire::TrustRequest*,
                                               wire::TrustReply* reply) {
  return run<wire::TrustReply>(*context, WireCall::trust, reply,
                               [](Enroller& enroller, const PeerIdentity&) { return enroller.trust(); });
}

grpc::ServerUnaryReactor* EnrollService::Join(grpc::CallbackServerContext* context, const wire::JoinRequest* request,
                                              wire::JoinReply* reply) {
  return run<wire::JoinReply>(*context, WireCall::join, reply,
                              [asked = *request, from = host_of(context->peer())](
                                  Enroller& enroller, const PeerIdentity&) { return enroller.join(asked, from); });
}

grpc::ServerUnaryReactor* EnrollService::Renew(grpc::CallbackServerContext* context, const wire::RenewRequest* request,
                                               wire::Certificate* reply) {
  return run<wire::Certificate>(
      *context, WireCall::renew, reply,
      [asked = *request](Enroller& enroller, const PeerIdentity& caller) { return enroller.renew(caller, asked); });
}

grpc::ServerUnaryReactor* EnrollService::Readmit(grpc::CallbackServerContext* context,
                                                 const wire::ReadmitRequest* request, wire::Certificate* reply) {
  return run<wire::Certificate>(
      *context, WireCall::readmit, reply,
      [asked = *request](Enroller& enroller, const PeerIdentity&) { return enroller.readmit(asked); });
}

}  // namespace skein
