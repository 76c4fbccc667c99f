// LocalConsole: serves the console for `skein console` on a loopback port of its own, while that client is
// connected.
//
// The client has access to the daemon's unix socket, but every user of the machine can connect to the port. So the
// URL that the client gets contains a key. The first request with the key sets a cookie; requests with neither are
// refused. Threads: any at once. Both references outlive this object and its answers.
#pragma once
#include <functional>
#include <utility>

#include "events/base/rng.h"
#include "runtime/console/console.h"
#include "runtime/http/server.h"

namespace skein {

inline constexpr const char* kLocalConsolePath = "/skein/v1/console";

class LocalConsole {
 public:
  using Guard = std::function<HttpServer::Options(Answer)>;  // ListenerGuard::for_own_login()
  // `rng`: must be unpredictable; used by several threads.
  LocalConsole(const Console& console, Rng& rng, Guard guard)
      : console_{console}, rng_{rng}, guard_{std::move(guard)} {}

  // Over a unix socket, the answer is {"url":"..."}, and stays open after it.
  static constexpr Operation kOperation{"POST", kLocalConsolePath, "console", Effect::act};
  void add_to(Router& router) const;

 private:
  Result<void> serve(OutStream& asker, const Peer& user) const;

  const Console& console_;
  Rng& rng_;
  const Guard guard_;
};

// Answers only requests that have the key, as `?key=` (which sets the cookie) or in the cookie of that name.
Answer with_key(Answer answer, const std::string& key, const std::string& cookie);

}  // namespace skein
