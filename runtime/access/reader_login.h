// ReaderLogin: who may read console, catalog or metrics: clients with a certificate, and those with a token of that
// scope (`skein access create`).
//
// A token comes as `X-Consul-Token`, as `Authorization: Bearer`, or in a cookie that the login page of the console
// sets. The reader becomes the request's peer, and the log of accesses names it, once an hour. A wrong token is logged
// as an unauthenticated client. When a token is removed or expires, its streams end. REQUIRES TLS or the loopback, and
// that Host and Origin were checked (listener_guard.h). Threads: any at once.
#pragma once
#include <string>

#include "events/domain/access.h"
#include "runtime/access/access_log.h"
#include "runtime/http/router.h"

namespace skein {

class ReaderLogin {
 public:
  ReaderLogin(AccessLog& log, access::Scope scope) : log_{log}, scope_{scope} {}  // `log` outlives this and its answers

  Response answer(const Answer& inner, Request& request) const;

 private:
  bool has_page() const { return scope_ == AccessToken::CONSOLE; }
  Result<AccessToken> reader_of(const std::string& token) const;
  Response log_in(const Request& request) const;
  Response turn_away(const Request& request, const std::string& why) const;
  Response refuse_token(const Request& request, const Refusal& why) const;

  AccessLog& log_;
  access::Scope scope_;
};

}  // namespace skein
