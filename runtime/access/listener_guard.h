// ListenerGuard: what every HTTP listener of the daemon checks before a request reaches its router.
//
// For each client over TCP, in this order: the limits for clients that have not logged in
// (runtime/http/connection_slots.h); Host and Origin (runtime/api/web_guard.h); the login. Each answer gets the headers
// that restrict a browser. A unix socket has its file's mode instead. Threads: any at once. The options are valid as
// long as this object.
#pragma once
#include <string>
#include <utility>

#include "events/domain/access.h"
#include "runtime/access/access_log.h"
#include "runtime/http/server.h"

namespace skein {

class ListenerGuard {
 public:
  // `group`: that of the daemon's unix socket. `log` outlives this.
  ListenerGuard(AccessLog& log, std::string group) : log_{log}, group_{std::move(group)} {}

  // The Engine API: a client certificate, or a user of this machine who may open the unix socket.
  HttpServer::Options for_operators(Answer inner) const;
  // A client certificate, or a token with this scope. The catalog and the metrics need none on the loopback: they have
  // only names, addresses and numbers, and the catalog's DNS cannot ask for a login.
  HttpServer::Options for_readers(access::Scope scope, bool is_remote, Answer inner) const;
  // `inner` checks a key of its own, and calls Request::on_login.
  HttpServer::Options for_own_login(Answer inner) const;

  // The same checks for the server of the catalog on the loopback (runtime/catalog/http_loop.h).
  static Result<void> check_origin(const Request& request);
  static HeaderList headers();

 private:
  HttpServer::Options guarded(bool has_login, Answer inner) const;
  Result<void> log_in_operator(Request& request) const;

  AccessLog& log_;
  const std::string group_;
};

}  // namespace skein
