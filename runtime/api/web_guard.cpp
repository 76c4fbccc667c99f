#include "runtime/api/web_guard.h"

#include <string>
#include <string_view>

#include "events/base/ascii.h"

namespace skein {
namespace {

// Removes the port from "host:port"; an IPv6 address keeps its brackets.
std::string_view without_port(std::string_view host) {
  const std::size_t colon = host.rfind(':');
  return colon == std::string_view::npos || host.ends_with(']') ? host : host.substr(0, colon);
}

// An address, or a name without a dot, which no public web site has.
bool is_own_name(std::string_view host) {
  const std::string name = lower_case(without_port(host));
  const bool address = name.starts_with('[') || name.find_first_not_of("0123456789.") == std::string::npos;
  return address || name.find('.') == std::string::npos || name.ends_with(".localhost");
}

}  // namespace

Result<void> refuse_web_pages(const Request& request) {
  if (request.peer.local) return {};
  const std::string host = request.header("Host");
  if (!request.peer.tls && !is_own_name(host))  // with TLS, the browser has checked the name by the certificate
    return Refusal{Errc::forbidden,
                   "host " + host + " is not allowed: use localhost, an IP address or the daemon's unix socket"};
  const std::string origin = request.header("Origin");
  if (origin.empty() || lower_case(origin) == (request.peer.tls ? "https://" : "http://") + lower_case(host)) return {};
  return Refusal{Errc::forbidden, "requests from web pages are refused (Origin: " + origin + ")"};
}

Result<void> check_json_type(const Request& request) {
  const std::string type = request.header("Content-Type");
  const std::string essence = lower_case(std::string_view{type}.substr(0, type.find(';')));
  if (request.peer.local || essence.substr(0, essence.find_last_not_of(" \t") + 1) == "application/json") return {};
  return Refusal{Errc::invalid, "unsupported Content-Type header (" + type + "): must be 'application/json'"};
}

}  // namespace skein
