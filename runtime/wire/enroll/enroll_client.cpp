#include "runtime/wire/enroll/enroll_client.h"

#include <chrono>
#include <utility>

#include "events/proto/wire.grpc.pb.h"
#include "runtime/wire/channel.h"
#include "runtime/wire/live_calls.h"
#include "runtime/wire/version.h"

namespace skein {
namespace {

constexpr std::chrono::seconds kEnrollPatience{20};
constexpr std::chrono::seconds kMajorityPatience{7};  // a manager waits 4 s for an election

struct Manager {
  const std::string& addr;
  const char* name;
  std::shared_ptr<grpc::ChannelCredentials> tls;
  std::chrono::seconds patience = kEnrollPatience;
  bool must_be_other = false;  // than this process
};

// One blocking call.
template <class Request, class Reply>
Result<Reply> ask(LiveCalls& calls, const Manager& at,
                  grpc::Status (wire::Enroll::Stub::*method)(grpc::ClientContext*, const Request&, Reply*),
                  const Request& request) {
  const auto stub = wire::Enroll::NewStub(open_channel(at.addr, at.name, at.tls));
  grpc::ClientContext context;
  say_versions(context);
  context.set_deadline(std::chrono::system_clock::now() + at.patience);
  Reply reply;
  const LiveCalls::Entry entry{calls, context};
  const grpc::Status status = ((*stub).*method)(&context, request, &reply);
  if (!status.ok()) return refusal_of(status, at.addr);
  const auto& said = context.GetServerInitialMetadata();
  const auto token = said.find(kProcessKey);
  // A restored manager must also find a former majority that is too old.
  if (std::is_same_v<Request, wire::TrustRequest> && token == said.end() && !at.must_be_other)
    return release_too_old(at.addr);
  if (at.must_be_other && token != said.end() && token->second == process_token())
    return Refusal{Errc::invalid, at.addr + " is an address of this node"};
  return reply;
}

}  // namespace

EnrollClient::EnrollClient() : calls_{std::make_unique<LiveCalls>()} {}
EnrollClient::~EnrollClient() { stop(); }
void EnrollClient::stop() { calls_->end(); }

Result<std::string> EnrollClient::fetch_root(const std::string& addr, const JoinToken& token) {
  Result<wire::TrustReply> reply =
      ask(*calls_, {addr, kAnyManager, trusting_tls()}, &wire::Enroll::Stub::Trust, wire::TrustRequest{});
  if (!reply) return reply.refusal();
  if (!is_root_of(token, reply->root_ca_cert_pem()))
    return Refusal{Errc::invalid, "remote CA does not match fingerprint: the join token is for another swarm than " +
                                      addr +
                                      " belongs to; \"docker swarm join-token worker\" shows the right one there"};
  return std::move(*reply->mutable_root_ca_cert_pem());
}

Result<void> EnrollClient::find_majority(const std::string& addr, const std::string& roots_pem) {
  const Result<std::string> roots = roots_of_majority(addr, roots_pem);
  return roots ? Result<void>{} : roots.refusal();
}

// A manager answers Trust only after a read barrier, in all releases.
Result<std::string> EnrollClient::roots_of_majority(const std::string& addr, const std::string& roots_pem) {
  const Result<wire::TrustReply> reply =
      ask(*calls_, {addr, kAnyManager, nameless_tls(roots_pem), kMajorityPatience, true}, &wire::Enroll::Stub::Trust,
          wire::TrustRequest{});
  if (!reply) return reply.refusal();
  return reply->root_ca_cert_pem();
}

Result<wire::JoinReply> EnrollClient::join(const std::string& addr, const std::string& root_pem,
                                           const wire::JoinRequest& request) {
  return ask(*calls_, {addr, kAnyManager, nameless_tls(root_pem)}, &wire::Enroll::Stub::Join, request);
}

Result<wire::Certificate> EnrollClient::renew(const std::string& addr, const Credentials& mine,
                                              const std::string& csr_pem) {
  wire::RenewRequest request;
  request.set_csr_pem(csr_pem);
  return ask(*calls_, {addr, kManagerForNodes, client_tls(mine)}, &wire::Enroll::Stub::Renew, request);
}

// TLS refuses a certificate that has expired or is not valid yet, so it is part of the request instead.
Result<wire::Certificate> EnrollClient::readmit(const std::string& addr, const Credentials& mine,
                                                const std::string& csr_pem) {
  const Result<std::string> signature = sign_text(csr_pem, mine.key_pem);
  if (!signature) return signature.refusal();
  wire::ReadmitRequest request;
  request.set_csr_pem(csr_pem);
  request.set_expired_cert_pem(mine.cert_pem);
  request.set_signature(*signature);
  return ask(*calls_, {addr, kAnyManager, nameless_tls(mine.roots_pem)}, &wire::Enroll::Stub::Readmit, request);
}

}  // namespace skein
