#include "runtime/entry/route_options.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "events/base/text_encoding.h"
#include "events/domain/ip_prefix.h"
#include "events/domain/spec/route_labels.h"

namespace skein::entry {
namespace {

constexpr std::size_t kCookieSuffixBytes = 6;
constexpr const char* kAllowedMark = "!ALLOW-";                       // sorts before every host
constexpr std::string_view kMappedIpv4 = "00000000000000000000ffff";  // ::ffff:0:0/96
constexpr const char* kMaintenanceAnswer =
    "http-request return status 503 hdr retry-after 60 hdr cache-control no-store";

// HAProxy 2.6 takes no variable as the length of a prefix or as the name of a cookie. So the variable is put before the
// text, and a regular expression finds it there again by \1. The names of tasks' servers have an underscore.
constexpr const char* kOptionsPart = R"rules(  http-request allow unless {{ var(txn.route) -m end :+ }}
  http-request set-var(txn.allow,ifnotempty) var(txn.route),field(4,:)
  http-request set-var(txn.maintenance,ifnotempty) var(txn.route),field(5,:)
  http-request set-var(txn.prefix,ifnotempty) var(txn.route),field(6,:)
  http-request set-var(txn.cookie,ifnotempty) var(txn.route),field(7,:)
  http-request set-var(txn.timeout,ifnotempty) var(txn.route),field(8,:)
  http-request set-var(txn.idle,ifnotempty) var(txn.route),field(9,:)
  acl restricted var(txn.allow) -m found
  http-request set-var(txn.client) src,hex,lower,regsub(^{mapped},) if restricted
  http-request set-var(txn.client) str(v4),concat(,txn.client) if {{ var(txn.client) -m len 8 }}
  http-request set-var(txn.client) str(v6),concat(,txn.client) if {{ var(txn.client) -m len 32 }}
  http-request deny if restricted !{{ var(txn.allow),concat(,txn.client),map_beg({map}) -m found }}
  acl maintained var(txn.maintenance) -m str text
  {maintenance} content-type text/plain string "This service is down for maintenance.\n" if maintained
  acl strips var(txn.prefix) -m found
  http-request set-var-fmt(txn.rest) %[var(txn.prefix)]?%[path] if strips
  http-request set-var(txn.prefix) 'var(txn.rest),regsub("^([^?]*)[?](\1).*",\2,i)' if strips
  http-request set-header x-forwarded-prefix %[var(txn.prefix)] if strips
  http-request set-var(txn.rest) 'var(txn.rest),regsub("^([^?]*)[?]\1/?",/,i)' if strips
  http-request set-path %[var(txn.rest)] if strips
  acl sticky var(txn.cookie) -m found
  http-request set-var-fmt(txn.task) %[var(txn.cookie)];%[req.fhdr(cookie)] if sticky
  http-request set-var(txn.task) 'var(txn.task),regsub("^([^;]*)(;.*)?; *\1=([^; ]*).*",\3)' if sticky
  http-request set-var-fmt(txn.secure) "; Secure" if sticky {{ var(txn.scheme) -m str https }}
  acl stayed srv_name,strcmp(txn.task) eq 0
  http-response allow if !sticky || stayed || !{{ srv_name -m sub _ }}
  http-response add-header set-cookie "%[var(txn.cookie)]=%s; Path=/; HttpOnly; SameSite=Lax%[var(txn.secure)]"
)rules";

constexpr const char* kBackendOptionsPart = R"(  http-request set-timeout server var(txn.timeout)
  http-request set-timeout tunnel var(txn.idle)
  use-server %[var(txn.task)] if { var(txn.task) -m sub _ }
)";

std::string milliseconds_of(std::int64_t ns) { return ns == 0 ? "" : std::to_string(ns / 1'000'000); }
std::string allowed_list_of(const std::string& backend) { return kAllowedMark + backend + "/"; }

// Services of one host must not overwrite each other's cookie.
std::string cookie_of(const EntryRoute& route) {
  const RouteSpec& spec = route.spec();
  if (spec.sticky_cookie() != route::kCookieDefault) return spec.sticky_cookie();
  return spec.sticky_cookie() + "-" + route.key().substr(0, kCookieSuffixBytes) + spec.name();
}

// With which hexadecimal digits the addresses of a network begin: up to eight texts. Each begins with its family,
// "v4" or "v6". Mapped addresses count as IPv4.
std::vector<std::string> leading_digits_of(const std::string& cidr) {
  const std::optional<IpPrefix> network = IpPrefix::parse(cidr);
  if (!network) return {};
  const unsigned digits = (network->length() + 3) / 4;
  std::vector<std::string> texts;
  while (const std::optional<IpPrefix> part = network->subnet(4 * digits, texts.size())) {
    std::array<char, sizeof(in6_addr)> bytes{};
    ::inet_pton(part->is_v4() ? AF_INET : AF_INET6, part->address_text().c_str(), bytes.data());
    const std::string text = hex({bytes.data(), bytes.size()}).substr(0, digits);
    const bool is_mapped = text.starts_with(kMappedIpv4);
    texts.push_back((part->is_v4() || is_mapped ? "v4" : "v6") + text.substr(is_mapped ? kMappedIpv4.size() : 0));
  }
  return texts;
}

std::string map_value(const std::string& backend, const EntryRoute& route, const std::string& path) {
  const RouteSpec& spec = route.spec();
  const std::string plain = ":" + route.key() + (spec.https() == RouteSpec::REDIRECT ? ":redirect" : ":");
  if (route.refuses() && !spec.maintenance()) return "unavailable" + plain;
  const char* maintenance = route.page().empty() ? "text" : "page";
  const std::string options =
      fmt::format(":{}:{}:{}:{}:{}:{}:", spec.allowed().empty() ? "" : allowed_list_of(backend),
                  spec.maintenance() ? maintenance : "", spec.strips_path() ? path : "", cookie_of(route),
                  milliseconds_of(spec.timeout_ns()), milliseconds_of(spec.idle_ns()));
  return backend + plain + (options.find_first_not_of(':') == std::string::npos ? "" : options + "+");
}

}  // namespace

std::map<std::string, std::string> map_entries(const std::string& backend, const EntryRoute& route) {
  std::map<std::string, std::string> entries;
  for (const std::string& host : route.spec().hosts())
    for (const std::string& path : route.spec().paths()) entries[host + path + "/"] = map_value(backend, route, path);
  // A request that comes by the key has lost its prefix already.
  if (!entries.empty()) entries[kRouteKeyMark + route.key() + "/"] = map_value(backend, route, {});
  for (const std::string& cidr : route.spec().allowed())
    for (const std::string& digits : leading_digits_of(cidr)) entries[allowed_list_of(backend) + digits] = "allowed";
  return entries;
}

std::string frontend_option_rules(const std::string& map_path) {
  return fmt::format(kOptionsPart, fmt::arg("mapped", kMappedIpv4), fmt::arg("map", map_path),
                     fmt::arg("maintenance", kMaintenanceAnswer));
}

std::string backend_option_rules(const std::string& page_path) {
  if (page_path.empty()) return kBackendOptionsPart;
  return fmt::format(
      "  {} content-type \"text/html; charset=utf-8\" file {} if {{ var(txn.maintenance) -m found }}\n{}",
      kMaintenanceAnswer, page_path, kBackendOptionsPart);
}

}  // namespace skein::entry
