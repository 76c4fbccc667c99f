#include "runtime/entry/haproxy_config.h"

#include <fmt/format.h>

#include <cstdint>

#include "actors/ports/certificate_ports.h"
#include "events/base/route_port.h"
#include "runtime/entry/backend_rules.h"
#include "runtime/entry/request_line.h"
#include "runtime/entry/route_options.h"

namespace skein::entry {
namespace {

constexpr int kProxyHopsMax = 3;
constexpr const char* kOrderMark = "ORDER-";                    // hosts are looked up in lower case
constexpr std::uint64_t kFirstHoldPort = 1025, kHoldPorts = 8;  // on the loopback of the ingress network

// Old workers stay for their WebSockets. Without a task, a request is tried on `hold`, which refuses, once a second.
// A head must fit into a buffer, less the room for the headers that routes set. Before 3.1, HAProxy takes one window of
// an upload by HTTP/2 in each round trip.
constexpr const char* kGlobalPart = R"(global
  fd-hard-limit 200000
  hard-stop-after 24h
  mworker-max-reloads 30
  ssl-default-bind-options ssl-min-ver TLSv1.2
  ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20
  tune.bufsize 65536
  tune.maxrewrite 12288
  tune.http.maxhdr 1000
.if version_before(3.1)
  tune.h2.initial-window-size 1048576
.endif
defaults
  mode http
  balance roundrobin
  option abortonclose
  option idle-close-on-response
  option redispatch 1
  retries 30
  unique-id-format %[var(txn.route),field(2,:)]
  timeout connect 2s
  timeout http-request 30s
  timeout http-keep-alive 75s
  timeout client 1h
  timeout client-fin 30s
  timeout server 60s
  timeout tunnel 1h
  http-error status 503 content-type text/plain string "No task accepts connections on the port of this route.\n"
backend unknown
  http-request return status 404 content-type text/plain string "No route has this host and path.\n"
backend unavailable
  http-request return status 503 content-type text/plain string "This service is not available.\n"
)";

// A worker that was replaced cannot be told of other tasks, so it passes the requests of kept connections on.
constexpr const char* kSuccessorPart = R"(backend to-{0}
  timeout server 7d
  timeout tunnel 7d
  server next unix@{1}run/{0} send-proxy-v2
)";

// Each worker listens on the ports of its predecessors' `hold`, so it gets the requests that wait in them. These have
// passed the frontend already; the PROXY protocol names their route.
constexpr const char* kHeldPart = R"(  http-request set-var(txn.scheme) req.hdr(x-forwarded-proto)
  http-request set-var(txn.key) fc_pp_unique_id
  http-request set-var(txn.route) str({}),concat(,txn.key,/),map_beg({})
{}  use_backend %[var(txn.route),field(1,:)] if {{ var(txn.route) -m found }}
  default_backend unavailable
)";

constexpr const char* kLookUpPart = R"(  http-request set-var(txn.{0}) var(txn.host),concat(,txn.{1}),map_beg({2}) {3}
  http-request set-var(txn.{0}) str(*.),concat(,txn.domain),concat(,txn.{1}),map_beg({2}) {4}
)";

// A task may read "/a/../admin" or "//%61dmin" as "/admin", whose route may need a password. Browsers send the
// sign of "/100%" as it is.
constexpr const char* kOddPathPart = R"(  acl odd var(txn.path) -m reg '[%;\\]|/[./]'
  http-request set-var(txn.escaped) 'var(txn.path),regsub("(?!%u?[0-9a-f]{2})%",%25,g)' if odd
  http-request set-var(txn.plain) 'var(txn.escaped),url_dec,lower,regsub("\\\\",/,g),regsub(";[^/]*",,g)' if odd
  http-request set-var(txn.plain) 'var(txn.plain),regsub("/[.]?/([.]?/)*",/,g)' if { var(txn.plain) -m found }
)";

// HAProxy 2.6 lets a client of HTTP/2 end a body before its Content-Length. If the task has answered by then, the next
// request on that connection would become the rest of the body. So the connection is not used again.
constexpr const char* kShortBodyPart = R"(  acl announces_body req.hdr_val(content-length) gt 0
  http-request set-var(txn.announced) req.hdr_val(content-length) if { fc_http_major 2 } announces_body
  http-request set-header connection close if { var(txn.announced) -m found } { req.body_len,sub(txn.announced) lt 0 }
)";

// A wrong password costs as much as a right one. An IPv6 client has a whole network.
constexpr const char* kPasswordPart = R"(  stick-table type ipv6 size 100k expire 2m store gpc0_rate(1m)
  http-request track-sc0 src,ipmask(32,64) if {{ req.fhdr(authorization) -m found }}
  http-request return status 429 hdr retry-after 60 content-type text/plain string "Too many wrong passwords.\n" {1}
  http-request set-var(txn.known) bool(true) if {{ http_auth({0}) }}
  http-request sc-inc-gpc0(0) unless {{ var(txn.known) -m found }}
  http-request auth realm Restricted unless {{ var(txn.known) -m found }}
)";
constexpr const char* kTooManyGuesses = "if { sc0_gpc0_rate ge 10 }";

std::string path_of(std::string_view name) { return std::string{kFolderPath} + std::string{name}; }
std::string page_file(std::size_t number) { return fmt::format("load/{}.html", backend_name(number)); }

// HAProxy 2.6 ends a stream of HTTP/2 as if it were whole when the task's answer is cut off. So it offers that version
// only for the hosts that need it (certificate_line).
std::string bind_lines(bool has_ipv6) {
  std::string text;
  for (int fd = kFirstSocket; fd < kFirstSocket + web_socket_count(has_ipv6); fd += 2) {
    const std::string tls =
        fmt::format("  bind fd@{} name https ssl crt-list {} strict-sni", fd + 1, path_of(kCertificateList));
    text += fmt::format(
        "  bind fd@{0} name http\n.if version_atleast(2.7)\n{1} alpn h2,http/1.1\n.else\n{1} alpn http/1.1\n.endif\n",
        fd, tls);
  }
  for (const char* name : {"http", "https"})
    text += fmt::format("  bind unix@{0}run/{1} name {1} accept-proxy\n", kFolderPath, name);
  return text;
}

std::string held_frontend(std::uint64_t own_port) {
  std::string text = "frontend held\n";
  for (std::uint64_t port = kFirstHoldPort; port < kFirstHoldPort + kHoldPorts; ++port)
    if (port != own_port) text += fmt::format("  bind 127.0.0.1:{} accept-proxy\n", port);
  return text + fmt::format(kHeldPart, kRouteKeyMark, path_of(kMapFile), frontend_option_rules(path_of(kMapFile)));
}

// Afterwards `src` is the client, and txn.scheme what it has used.
std::string client_rules(const EntrySettings& settings) {
  std::string text;
  for (const std::string& cidr : settings.trusted_proxies()) text += fmt::format("  acl trusted src {}\n", cidr);
  const bool has_proxies = !text.empty();
  if (has_proxies && settings.proxy_protocol()) text += "  tcp-request connection expect-proxy layer4 if trusted\n";
  text += kShortBodyPart;
  text += "  http-request allow if { stopping }\n  http-request set-var(txn.scheme) so_name\n";
  if (!has_proxies || settings.proxy_protocol()) return text;
  text += "  http-request set-var(txn.scheme) str(https) if trusted { req.hdr(x-forwarded-proto) -i https }\n";
  for (int hop = 1; hop <= kProxyHopsMax; ++hop)
    text += fmt::format("  http-request set-src req.hdr_ip(x-forwarded-for,-{}) if trusted\n", hop);
  return text;
}

constexpr const char* kHealthPart =
    "  http-request return status 200 content-type text/plain string ok if { path /.well-known/skein/health }\n";

// Other challenges go to the tasks, which may have an ACME client of their own.
constexpr const char* kChallengePart = R"(  acl challenge path_beg /.well-known/acme-challenge/
  acl has_token path_reg ^/[^/]+/[^/]+/[A-Za-z0-9_-]+$
  acl ours path_end /{}
  acl ours str({}),concat(,txn.host,/),map_beg({}) -m found
  http-request return status 200 content-type text/plain lf-string "%[path,field(-1,/)].{}" if challenge has_token ours
)";

std::string challenge_rules(const EntrySettings& settings) {
  if (settings.account_thumbprint().empty()) return {};
  return fmt::format(kChallengePart, kProbeToken, kOrderMark, path_of(kMapFile), settings.account_thumbprint());
}

// An offer to upgrade to h2c is dropped: for a task that speaks HTTP/2, HAProxy would turn it into CONNECT.
// Programs in the style of CGI read X_Forwarded_For as X-Forwarded-For.
std::string routing_rules(const EntrySettings& settings) {
  const std::string map = path_of(kMapFile);
  return R"(  acl host_is_plain req.fhdr(host) -m reg '^([A-Za-z0-9._-]*|\[[0-9A-Fa-f:.]*\])(:[0-9]*)?$'
  http-request set-var(txn.host) req.fhdr(host),field(1,:),rtrim(.),lower
  http-request deny deny_status 400 if { req.fhdr(host) -m found } !host_is_plain
  http-request set-var(txn.domain) var(txn.host),field(2,.,0)
  http-request set-var(txn.path) path,lower,concat(/)
)" + challenge_rules(settings) +
         fmt::format(kLookUpPart, "route", "path", map, "", "if !{ var(txn.route) -m found }") + kOddPathPart +
         fmt::format(kLookUpPart, "other", "plain", map, "if { var(txn.plain) -m found }",
                     "if { var(txn.plain) -m found } !{ var(txn.other) -m found }") +
         R"(  http-request deny deny_status 400 if { var(txn.plain) -m sub /../ }
  http-request deny deny_status 400 if { var(txn.route) -m found } odd !{ var(txn.route),strcmp(txn.other) eq 0 }
  acl is_http var(txn.scheme) -m str http
  acl redirects var(txn.route),field(3,:) -m str redirect
  http-request redirect code 308 location https://%[var(txn.host)]%[pathq] if is_http redirects
  http-request del-header '^x[^a-z0-9](forwarded[^a-z0-9]|real[^a-z0-9]ip$)' -m reg
  http-request del-header forwarded
  http-request del-header upgrade if { req.hdr(http2-settings) -m found }
  http-request del-header connection if { req.hdr(http2-settings) -m found } { fc_http_major 1 }
  http-request del-header http2-settings
  http-request add-header x-forwarded-for %[src]
  http-request add-header x-forwarded-proto %[var(txn.scheme)]
  http-request add-header x-forwarded-host %[req.fhdr(host)]
  http-request add-header x-real-ip %[src]
)" + frontend_option_rules(map) +
         R"(  use_backend to-%[so_name] if !{ var(txn.scheme) -m found }
  use_backend %[var(txn.route),field(1,:)] if { var(txn.route) -m found }
  default_backend unknown
)";
}

std::string backend_section(std::size_t number, const EntryRoute& route, std::uint64_t hold_port) {
  std::string text = fmt::format("backend {}\n", backend_name(number));
  text += logged_fields_rule(route.spec());
  text += rate_limit_rules(backend_name(number), route.spec());
  text += backend_option_rules(route.page().empty() ? "" : path_of(page_file(number)));
  if (!route.users().empty()) text += fmt::format(kPasswordPart, backend_name(number), kTooManyGuesses);
  text += header_rules(route.spec()) + redirect_rule(route.spec());
  text += fmt::format("  server {} 127.0.0.1:{} backup pool-max-conn 0 send-proxy-v2 proxy-v2-options unique-id\n",
                      kHoldServer, hold_port);
  for (const RouteTarget& target : route.targets())
    text += fmt::format("  server {} {}\n", server_name(target), server_settings(route.key(), target));
  text += rate_limit_table(backend_name(number), route.spec());
  if (!route.users().empty()) text += fmt::format("userlist {}\n", backend_name(number));
  for (const RouteUser& user : route.users()) text += fmt::format("  user {} password {}\n", user.name(), user.hash());
  return text;
}

}  // namespace

std::string backend_name(std::size_t number) { return fmt::format("b{}", number); }

std::string server_name(const RouteTarget& target) {
  return fmt::format("{}_{}{}{}", target.task_id(), target.port(), target.h2c() ? "h2" : "", target.tls() ? "s" : "");
}

std::string task_of_server(const std::string& name) { return name.substr(0, name.rfind('_')); }

std::uint32_t port_to_connect(const std::string& route_key, const RouteTarget& target) {
  return masked_port(target.port(), route_port_mask(route_key.substr(0, route_key.find('.'))));
}

// A server that is added by a command keeps no idle connections unless it is told to. A task's certificate is not
// checked: the cluster has given it the address.
std::string server_settings(const std::string& route_key, const RouteTarget& target) {
  return fmt::format("{}:{} weight {} pool-max-conn -1 pool-purge-delay 2s{}{}{}", target.addr(),
                     port_to_connect(route_key, target), target.weight(),
                     target.tls() ? " ssl verify none sni req.hdr(host),field(1,:)" : "",
                     target.tls() && target.h2c() ? " alpn h2" : "", target.h2c() ? " proto h2" : "");
}

std::map<std::string, std::string> order_entries(const RouteChanges& changes) {
  if (!changes.has_orders()) return {{kOrderMark, "open"}};
  std::map<std::string, std::string> entries;
  for (const std::string& host : changes.orders().hosts()) entries[kOrderMark + host + "/"] = "open";
  return entries;
}

std::string certificate_file(const std::string& host) {
  return "load/" + (host.starts_with('*') ? "+" + host.substr(1) : host);
}

std::string certificate_line(const ProxyContent& content, const std::string& host) {
  return fmt::format("{}{} {}\n", path_of(certificate_file(host)),
                     content.http2_routes.contains(host) ? " [alpn h2,http/1.1]" : "", host);
}

std::map<std::string, std::string> proxy_files(const ProxyContent& content, bool has_ipv6, std::uint64_t reloads) {
  const std::uint64_t hold_port = kFirstHoldPort + reloads % kHoldPorts;
  std::map<std::string, std::string> files;
  std::string& config = files[kConfigFile];
  std::string& map = files[kMapFile];
  std::string& list = files[kCertificateList];
  config = kGlobalPart;
  config.insert(config.find("  balance"), fmt::format("  source {}\n", content.own_address));
  for (const char* name : {"http", "https"}) config += fmt::format(kSuccessorPart, name, kFolderPath);
  config += "frontend entry\n" + bind_lines(has_ipv6) + request_log_rules(kFirstSocket + web_socket_count(has_ipv6)) +
            client_rules(content.settings) + kHealthPart + routing_rules(content.settings) + held_frontend(hold_port);
  for (const auto& [key, backend] : content.backends) {
    config += backend_section(backend.number, backend.route, hold_port);
    for (const auto& [place, value] : map_entries(backend_name(backend.number), backend.route))
      map += fmt::format("{} {}\n", place, value);
    if (!backend.route.page().empty()) files[page_file(backend.number)] = backend.route.page();
  }
  for (const auto& [key, value] : content.orders) map += fmt::format("{} {}\n", key, value);
  for (std::size_t number = content.next_backend; number < content.backend_end; ++number)
    config += backend_section(number, {}, hold_port);
  for (const auto& [host, pem] : content.certificates) {
    files[certificate_file(host)] = pem;
    list += certificate_line(content, host);
  }
  return files;
}

}  // namespace skein::entry
