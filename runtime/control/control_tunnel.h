// ControlTunnel: a route of the Engine API that upgrades its connection to the gRPC calls of the control socket, so
// that `skein` reaches them wherever Docker's client reaches the daemon.
//
// The calls are made in the name of the connection's peer, and the guard checks each of them. Peers that may only read
// are refused, because the calls show values that are hidden from them. Threads: any; a connection keeps its own.
#pragma once
#include <functional>

#include "runtime/api/access_checks.h"
#include "runtime/http/router.h"
#include "runtime/system/watched.h"

namespace skein {

class ControlTunnel {
 public:
  static constexpr Operation kOperation{"POST", "/skein/v1/control", "ping", Effect::quiet};
  using Serve = std::function<void(int fd, const Peer& peer)>;  // takes the descriptor over

  void add_to(Router& router) const;
  void open(Serve serve) { serve_.set(std::move(serve)); }  // earlier requests wait for it

 private:
  Watched<Serve> serve_;
};

// Authorization plugins judge requests of the Engine API, and cannot be asked about gRPC calls. While `has_plugins`
// returns true, the result refuses these calls to all but root of this machine.
AccessChecks without_way_around_plugins(AccessChecks checks, std::function<bool()> has_plugins);

}  // namespace skein
