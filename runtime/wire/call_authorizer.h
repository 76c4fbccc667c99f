// CallAuthorizer: finds out who calls and asks the access table. Every call of the server passes here first, and every
// message of a long stream again, since a certificate may expire and a node be removed meanwhile.
//
// Threads: any; the log's word is asked for from gRPC's threads, for each message, and must come at once.
#pragma once
#include <grpcpp/server_context.h>

#include <functional>
#include <memory>
#include <string>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "runtime/wire/access.h"
#include "runtime/wire/revocations.h"
#include "runtime/wire/tls.h"
#include "runtime/wire/version.h"

namespace skein {

// Asked about each caller with a certificate, before the access table; empty: all are let through.
using CallerFilter = std::function<Result<void>(const PeerIdentity& caller)>;

class CallAuthorizer {
 public:
  struct Options {
    CredentialsSource credentials;
    std::shared_ptr<const Revocations> revocations;
    const Clock& clock;
    WireVersions versions = kWireVersions;
    CallerFilter filter = {};
    std::function<void(const std::string& peer)> on_node = {};  // a node's call was admitted; may be empty
  };
  explicit CallAuthorizer(Options options) : options_{std::move(options)} {}

  // Who calls; of somebody without a certificate who may call nevertheless, an empty node id.
  Result<PeerIdentity> admit(grpc::CallbackServerContext& context, WireCall call) const;
  // A certificate that is superseded meanwhile stays good for what it has opened.
  Result<void> still_good(const PeerIdentity& caller, WireCall call) const;

  CallerKind kind_of(const PeerIdentity& caller, Certificates good = Certificates::all) const;
  const Revocations& revocations() const { return *options_.revocations; }
  PeerIdentity own() const { return options_.credentials()->self; }

 private:
  Result<void> check(const PeerIdentity& caller, WireCall call, Certificates good) const;

  const Options options_;
};

}  // namespace skein
