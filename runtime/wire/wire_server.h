// WireServer: the one port on which other nodes reach this one (events/proto/wire.proto), over mutual TLS.
//
// Is: every node's; a worker answers that it is no manager. Is not: the way out (grpc_peer_wire.h,
// grpc_session_wire.h). Credentials may change at any time: new connections show the new ones, streams under way go on
// until their caller's certificate expires. stop(): new calls are refused, calls under way
// cancelled after a moment; never waits for an answer that the actor system owes. Callbacks of the options may still be
// called until it returns, and by blocking calls (blocking_calls.h) until the destructor returns, which waits for them:
// stop the actor system first. Errors: fault, with the address. Threads: start and stop from any but gRPC's; stop more
// than once.
//
// Unauthenticated clients cost little: what they send is read by a server of their own, with small messages, few
// streams and a bound on its memory. A client names whom it wants to speak to before anything else (acceptor.h): who
// names this node, or kManagerForNodes, must show a certificate in the handshake, and may send large messages. Whoever
// names kAnyManager may have none.
#pragma once
#include <memory>
#include <string>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "runtime/wire/enroll/enroller.h"
#include "runtime/wire/heads/head_cosigner.h"
#include "runtime/wire/images/image_provider.h"
#include "runtime/wire/swarm_services.h"

namespace skein {

class WireServer {
 public:
  struct Options {
    std::string listen;  // "0.0.0.0:2377"; port 0: one that is free
    CredentialsSource credentials;
    EndpointSource endpoint;
    std::shared_ptr<Enroller> enroller;
    std::shared_ptr<const Revocations> revocations;  // see call_authorizer.h
    const Clock& clock;
    WireVersions versions = kWireVersions;
    PeerHeard heard = {};
    std::shared_ptr<ImageProvider> images = {};  // null: it sends none
    std::shared_ptr<HeadCosigner> heads = {};    // null: it signs none
    OnCertificateRefused on_refused = {};        // may be empty
    CallerFilter filter = {};                    // likewise
    bool only_images = false;                    // of a worker: no other service, and no caller without a certificate
  };
  static Result<std::unique_ptr<WireServer>> start(Options options);
  ~WireServer();

  int port() const;
  void stop();

 private:
  struct State;
  explicit WireServer(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace skein
