#include "runtime/wire/call_authorizer.h"

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/auth_context.h>

#include <map>
#include <string_view>

namespace skein {
namespace {

std::string_view view_of(const grpc::string_ref& text) { return {text.data(), text.size()}; }

std::string_view versions_of(const grpc::CallbackServerContext& context) {
  const auto found = context.client_metadata().find(kVersionsKey);
  return found == context.client_metadata().end() ? std::string_view{} : view_of(found->second);
}

// OpenSSL takes longer to parse a certificate than the leader to carry out a command, and other managers forward each
// command in a call of its own. Only the parsing is saved: expiry and revocation are checked for every call.
Result<PeerIdentity> identity_in(std::string_view pem) {
  constexpr std::size_t kManagersKept = 16;
  thread_local std::map<std::string, PeerIdentity, std::less<>> managers;
  if (const auto known = managers.find(pem); known != managers.end()) return known->second;
  Result<PeerIdentity> read = read_identity(pem);
  if (!read || read->role != MANAGER) return read;
  if (managers.size() == kManagersKept) managers.clear();
  managers.emplace(pem, *read);
  return read;
}

}  // namespace

CallerKind CallAuthorizer::kind_of(const PeerIdentity& caller, Certificates good) const {
  if (caller.node_id.empty()) return CallerKind::nameless;
  const PeerIdentity mine = own();
  if (caller.cluster_id != mine.cluster_id) return CallerKind::foreign;
  if (caller.valid_until < options_.clock.now()) return CallerKind::expired;
  return options_.revocations->kind_of(caller, mine.issued, good);
}

Result<void> CallAuthorizer::check(const PeerIdentity& caller, WireCall call, Certificates good) const {
  if (options_.filter && !caller.node_id.empty())
    if (Result<void> passed = options_.filter(caller); !passed) return passed;
  return may_call(call, kind_of(caller, good));
}

Result<void> CallAuthorizer::still_good(const PeerIdentity& caller, WireCall call) const {
  return check(caller, call, Certificates::all);
}

Result<PeerIdentity> CallAuthorizer::admit(grpc::CallbackServerContext& context, WireCall call) const {
  const Result<int> version = agree(options_.versions, versions_of(context));
  if (!version) return version.refusal();
  PeerIdentity caller;
  const auto shown = context.auth_context()->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
  if (!shown.empty()) {
    Result<PeerIdentity> read = identity_in(view_of(shown.front()));
    if (!read) return read.refusal();
    caller = *std::move(read);
  }
  if (auto may = check(caller, call, Certificates::newest); !may) return may.refusal();
  if (options_.on_node && !caller.node_id.empty()) options_.on_node(context.peer());
  context.AddInitialMetadata(kVersionsKey, std::to_string(*version));
  context.AddInitialMetadata(kClockKey, std::to_string(options_.clock.now().ns));
  if (call == WireCall::trust) context.AddInitialMetadata(kProcessKey, process_token());
  return caller;
}

}  // namespace skein
