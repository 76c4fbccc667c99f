// ReaderLogin: who may read console or catalog from another machine: clients with a certificate, and those with a
// token (`skein access create`).
//
// A token comes as `X-Consul-Token`, as `Authorization: Bearer`, or in a cookie that the login page of the console
// sets. The reader becomes the request's peer, and the log of accesses names it, once an hour. A wrong token is logged
// as a stranger. When a token is removed or expires, its streams end. REQUIRES that the server speaks TLS.
// Threads: any at once.
#pragma once
#include <string>

#include "runtime/access/access_log.h"
#include "runtime/http/router.h"

namespace skein {

class ReaderLogin {
 public:
  enum class Page : unsigned char { none, login };  // what people without a token get
  // `what`: "console" or "catalog". `log` outlives this.
  ReaderLogin(AccessLog& log, std::string what, Page page) : log_{log}, what_{std::move(what)}, page_{page} {}

  Answer around(Answer inner);  // valid as long as this object

 private:
  Response answer(const Answer& inner, Request& request);
  Response log_in(const Request& request);
  Response turn_away(const Request& request, const std::string& why);
  Response refuse_token(const Request& request, const Refusal& why);

  AccessLog& log_;
  const std::string what_;
  const Page page_;
};

}  // namespace skein
