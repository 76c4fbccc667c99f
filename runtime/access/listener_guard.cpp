#include "runtime/access/listener_guard.h"

#include <unistd.h>

#include <algorithm>

#include "runtime/access/access_rules.h"
#include "runtime/access/reader_login.h"
#include "runtime/api/web_guard.h"
#include "runtime/http/peer.h"

namespace skein {
namespace {

// The headers of an upgrade name its protocol.
void add_missing_headers(const HeaderList& headers, Response& response) {
  if (response.upgrade) return;
  for (const auto& header : headers)
    if (!std::ranges::contains(response.headers, header.first, &std::pair<std::string, std::string>::first))
      response.headers.push_back(header);
}

NodeAccess refused_login(const std::string& why) {
  NodeAccess access;
  access.mutable_access()->set_action("login");
  access.mutable_access()->set_refusal(why);
  return access;
}

}  // namespace

Result<void> ListenerGuard::check_origin(const Request& request) { return refuse_web_pages(request); }

// Text from users cannot run as a script, and no other page can embed or read an answer.
HeaderList ListenerGuard::headers() {
  return {{"Content-Security-Policy",
           "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
           "base-uri 'none'; form-action 'self'; frame-ancestors 'none'"},
          {"X-Content-Type-Options", "nosniff"},
          {"Referrer-Policy", "same-origin"},  // with no-referrer, browsers send the login form with "Origin: null"
          {"Cache-Control", "no-store"}};
}

HttpServer::Options ListenerGuard::guarded(bool has_login, Answer inner) const {
  HttpServer::Options options;
  options.rules.has_login = has_login;
  options.on_unauthenticated = [this](const std::string& address, const std::string& why) {
    log_.note_unauthenticated(address, refused_login("TLS: " + why));
  };
  options.rules.answer = [this, inner = std::move(inner), headers = headers()](Request& request) {
    if (request.peer.local) return inner(request);
    const Result<void> own = check_origin(request);
    if (!own)
      log_.note_unauthenticated(request.peer.address, refused_login("the request has a foreign Host or Origin"));
    Response response = own ? inner(request) : error_response(own.refusal());
    add_missing_headers(headers, response);
    return response;
  };
  return options;
}

Result<void> ListenerGuard::log_in_operator(Request& request) const {
  Peer& peer = request.peer;
  if (peer.local || peer.certified) return {};
  if (peer.uid) {
    peer.principal = name_of_user(*peer.uid);
    const std::string user = peer.principal.substr(0, peer.principal.find(" ("));
    if (*peer.uid == 0 || *peer.uid == ::geteuid() || is_user_in_group(user, group_))
      return request.on_login ? request.on_login() : Result<void>{};
  }
  const std::string why = "without a client certificate, this port serves only root and the group " + group_;
  log_.note_unauthenticated(peer.address, refused_login(peer.principal + ": " + why));
  return Refusal{Errc::forbidden, why};
}

HttpServer::Options ListenerGuard::for_operators(Answer inner) const {
  return guarded(true, [this, inner = std::move(inner)](Request& request) {
    const Result<void> known = log_in_operator(request);
    return known ? inner(request) : error_response(known.refusal());
  });
}

HttpServer::Options ListenerGuard::for_readers(access::Scope scope, bool is_remote, Answer inner) const {
  if (!is_remote && scope != AccessToken::CONSOLE) return guarded(false, std::move(inner));
  return guarded(true, [login = ReaderLogin{log_, scope}, is_remote, inner = std::move(inner)](Request& request) {
    request.peer.reads_only = !is_remote;  // on the loopback, also with a certificate
    return login.answer(inner, request);
  });
}

HttpServer::Options ListenerGuard::for_own_login(Answer inner) const { return guarded(true, std::move(inner)); }

}  // namespace skein
