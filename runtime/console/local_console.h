// LocalConsole: serves the console for `skein console`, while that client is connected.
//
// The client listens on its own loopback, which the daemon may not share, and passes each connection on. Every user of
// that machine can connect there. So the client draws a key and puts it in the URL. The first request with the key sets
// a cookie; requests with neither are refused. Threads: any at once. The console outlives this object and its answers.
#pragma once
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "runtime/console/console.h"
#include "runtime/http/server.h"
#include "runtime/system/work_pool.h"

namespace skein {

class LocalConsole {
 public:
  using Guard = std::function<HttpServer::Options(Answer)>;  // ListenerGuard::for_own_login()
  LocalConsole(const Console& console, Guard guard) : console_{console}, guard_{std::move(guard)} {}

  // Both upgrade their connection, and have the body {"Key": "...", "Port": "41231"}. The first keeps the console open
  // until it is closed. The second carries one connection of a browser, with answers in frames as for `port-forward`.
  static constexpr std::array kOperations{
      Operation{"POST", "/skein/v1/console", "console", Effect::act, {}, Body::json},
      Operation{"POST", "/skein/v1/console/connections", "console", Effect::quiet, {}, Body::json}};
  void add_to(Router& router);

 private:
  Result<Response> open(const Request& request);
  Result<Response> connect(const Request& request);

  const Console& console_;
  const Guard guard_;
  std::map<std::string, std::weak_ptr<HttpServer>> open_;  // by key
  WorkPool owner_{1};                                      // of `open_`
};

// Answers only requests that have the key, as `?key=` (which sets the cookie) or in the cookie of that name.
Answer with_key(Answer answer, const std::string& key, const std::string& cookie);

}  // namespace skein
