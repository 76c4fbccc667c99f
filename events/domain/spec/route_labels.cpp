#include "events/domain/spec/route_labels.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <optional>
#include <set>

#include "events/base/ascii.h"
#include "events/base/duration.h"
#include "events/base/nearest_word.h"
#include "events/base/text_encoding.h"
#include "events/domain/entry_label.h"
#include "events/domain/ip_prefix.h"
#include "events/domain/network.h"
#include "events/domain/service.h"
#include "events/domain/spec/skein_labels.h"

namespace skein::route {
namespace {

constexpr std::size_t kHostBytesMax = 253;
constexpr std::size_t kHostPartBytesMax = 63;
constexpr std::size_t kPathBytesMax = 200;
constexpr std::size_t kWordBytesMax = 64;
constexpr std::size_t kQuotedBytesMax = 80;
constexpr int kLoggedMax = 6;
constexpr std::int64_t kTimeMin_ns = 1'000'000;
constexpr std::int64_t kTimeMax_ns = std::int64_t{7} * 86'400 * 1'000'000'000;
constexpr unsigned kRateMax = 1'000'000;
constexpr std::int64_t kRatePeriodMin_ns = 1'000'000'000, kRatePeriodMax_ns = 86'400 * kRatePeriodMin_ns;
constexpr int kHeadersMax = 50;
constexpr std::string_view kRequestHeaderKey = "request-header", kResponseHeaderKey = "response-header";
constexpr auto kFramingHeaders = std::to_array<std::string_view>(
    {"connection", "content-length", "keep-alive", "te", "trailer", "transfer-encoding", "upgrade"});

using Texts = google::protobuf::RepeatedPtrField<std::string>;

Refusal expected(const std::string& what, std::string_view value) {
  return {Errc::invalid, "must be " + what + ", not '" + bounded_text(value, kQuotedBytesMax) + "'"};
}

bool consists_of(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [&](char c) { return is_alphanumeric(c) || others.find(c) != others.npos; });
}

std::vector<std::string> split_list(std::string_view text, std::string_view separators) {
  std::vector<std::string> items;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find_first_of(separators, at), text.size());
    if (end > at) items.emplace_back(text.substr(at, end - at));
    at = end + 1;
  }
  return items;
}

std::optional<unsigned> whole_number(std::string_view text) {
  unsigned number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional{number} : std::nullopt;
}

Result<std::string> canonical_host(const std::string& typed) {
  if (std::ranges::any_of(typed, [](unsigned char c) { return c > 0x7f; }))
    return expected("a name in ASCII (an international one begins with xn--)", typed);
  std::string host = lower_case(typed);
  if (host.ends_with('.')) host.pop_back();
  const std::string_view name = std::string_view{host}.substr(host.starts_with("*.") ? 2 : 0);
  const auto is_part = [](const std::string& part) {
    return part.size() <= kHostPartBytesMax && part.front() != '-' && part.back() != '-' && consists_of(part, "-_");
  };
  if (name.empty() || host.size() > kHostBytesMax || name.starts_with('.') || name.ends_with('.') ||
      name.find("..") != name.npos || !std::ranges::all_of(split_list(name, "."), is_part))
    return expected("a name such as shop.example.com or *.example.com, without scheme, port or path", typed);
  return host;
}

Result<std::string> canonical_path(const std::string& typed) {
  const std::string path = lower_case(typed.ends_with('/') ? typed : typed + "/");
  const auto has = [&path](std::string_view part) { return path.find(part) != path.npos; };
  if (path.size() - 1 > kPathBytesMax)
    return expected("a prefix of at most " + std::to_string(kPathBytesMax) + " bytes", typed);
  if (!path.starts_with('/') || !consists_of(path, "/-._~@+") || has("//") || has("/./") || has("/../"))
    return expected("a prefix such as /api, of letters, digits and - . _ ~ @ +", typed);
  return path.substr(0, path.size() - 1);
}

Result<std::string> canonical_cidr(const std::string& typed) {
  const auto prefix = typed.find('/') == typed.npos ? IpPrefix::parse_address(typed) : IpPrefix::parse(typed);
  if (!prefix || !consists_of(typed, ".:/")) return expected("an address or a network such as 10.0.0.0/8", typed);
  return prefix->network().text();
}

Result<void> set_list(Texts& list, std::string_view value, Result<std::string> (*canonical)(const std::string&)) {
  const std::vector<std::string> items = split_list(value, ", \t\r\n");
  if (items.empty()) return Refusal{Errc::invalid, "must not be empty"};
  if (items.size() > kListMax) return Refusal{Errc::invalid, "has more than " + std::to_string(kListMax) + " entries"};
  for (const std::string& item : items) {
    Result<std::string> one = canonical(item);
    if (!one) return one.refusal();
    if (std::ranges::find(list, *one) == list.end()) list.Add(*std::move(one));
  }
  return {};
}

// Compose files turn `true` into "true", and people type "True".
std::optional<bool> truth_of(const std::string& value) {
  const std::string word = lower_case(value);
  return word == "true" || word == "false" ? std::optional{word == "true"} : std::nullopt;
}

template <void (RouteSpec::*set)(bool)>
Result<void> set_flag(RouteSpec& route, const std::string& value) {
  const std::optional<bool> flag = truth_of(value);
  if (!flag) return expected("true or false", value);
  (route.*set)(*flag);
  return {};
}

template <void (RouteSpec::*set)(std::int64_t), std::int64_t least_ns>
Result<void> set_time(RouteSpec& route, const std::string& value) {
  const Result<std::int64_t> ns = parse_duration(value);
  if (!ns || *ns < least_ns || *ns > kTimeMax_ns) return expected("a time such as 30s or 5m, and 7d at most", value);
  (route.*set)(*ns);
  return {};
}

template <std::string* (RouteSpec::*field)()>
Result<void> set_file_name(RouteSpec& route, const std::string& value) {
  // The value is not repeated, because it may be a password or a key in place of the name.
  if (value.empty() || value.size() > kWordBytesMax || !consists_of(value, "-_."))
    return Refusal{Errc::invalid,
                   value.empty() ? "must not be empty" : "must be the name of a secret or config, not its content"};
  *(route.*field)() = value;
  return {};
}

Result<void> set_hosts(RouteSpec& route, const std::string& value) {
  return set_list(*route.mutable_hosts(), value, canonical_host);
}

Result<void> set_paths(RouteSpec& route, const std::string& value) {
  return set_list(*route.mutable_paths(), value, canonical_path);
}

Result<void> set_allowed(RouteSpec& route, const std::string& value) {
  return set_list(*route.mutable_allowed(), value, canonical_cidr);
}

Result<void> set_port(RouteSpec& route, const std::string& value) {
  const std::optional<unsigned> port = whole_number(value);
  if (!port || *port == 0 || *port > UINT16_MAX) return expected("a number from 1 to 65535", value);
  route.set_port(*port);
  return {};
}

Result<void> set_https(RouteSpec& route, const std::string& value) {
  if (value != "redirect" && value != "optional" && value != "off") return expected("redirect, optional or off", value);
  if (value != "redirect") route.set_https(value == "off" ? RouteSpec::OFF : RouteSpec::OPTIONAL);
  return {};
}

Result<void> set_protocol(RouteSpec& route, const std::string& value) {
  route.set_h2c(value == "h2c" || value == "grpc" || value == "grpcs");
  route.set_tls(value == "https" || value == "grpcs");
  if (value != "http" && !route.h2c() && !route.tls()) return expected("http, https, h2c, grpc or grpcs", value);
  return {};
}

// "example.com", or "http://example.com:8080/Shop/"
Result<void> set_redirect(RouteSpec& route, const std::string& value) {
  const std::string scheme = lower_case(value).starts_with("http://") ? "http://" : "https://";
  const std::string rest = value.substr(lower_case(value).starts_with(scheme) ? scheme.size() : 0);
  const std::string authority = rest.substr(0, rest.find('/')), path = rest.substr(authority.size());
  const std::string name = authority.substr(0, authority.find(':')), port = authority.substr(name.size());
  const Result<std::string> host = canonical_host(name);
  RouteSpec other;
  if (!host || host->starts_with('*') || (!port.empty() && !set_port(other, port.substr(1))) || !canonical_path(path))
    return expected("a host such as example.com, or a URL such as https://example.com/shop without a query", value);
  route.set_redirect(scheme + *host + port + path.substr(0, path.find_last_not_of('/') + 1));
  return {};
}

// "100/s", "600/10m"
Result<void> set_rate_limit(RouteSpec& route, const std::string& value) {
  const std::size_t slash = std::min(value.find('/'), value.size());
  const std::optional<unsigned> count = whole_number(value.substr(0, slash));
  const std::string period = value.substr(std::min(slash + 1, value.size()));
  const Result<std::int64_t> ns = parse_duration(period.size() == 1 && is_letter(period[0]) ? "1" + period : period);
  if (!count || *count == 0 || *count > kRateMax || !ns || *ns < kRatePeriodMin_ns || *ns > kRatePeriodMax_ns)
    return expected("a number of requests in 1s to 24h, such as 100/s or 600/10m", value);
  route.set_rate_limit(*count);
  route.set_rate_period_ns(*ns);
  return {};
}

// The value is not repeated, because it may be a token.
Result<void> add_header(google::protobuf::RepeatedPtrField<RouteHeader>& headers, const std::string& typed,
                        const std::string& value) {
  const std::string name = lower_case(typed);
  if (name.empty() || name.size() > kWordBytesMax || !is_alphanumeric(name[0]) || !consists_of(name, "-_"))
    return Refusal{Errc::invalid, "the name of a header consists of letters, digits, hyphens and underscores"};
  if (std::ranges::contains(kFramingHeaders, name)) return Refusal{Errc::invalid, "only the proxy sets this header"};
  if (std::ranges::contains(headers, name, &RouteHeader::name))
    return Refusal{Errc::invalid, "another label sets the same header"};
  if (std::ranges::any_of(value, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; }))
    return Refusal{Errc::invalid, "must be one line"};
  RouteHeader& header = *headers.Add();
  header.set_name(name);
  header.set_value(value);
  std::size_t bytes = 0;
  for (const RouteHeader& each : headers) bytes += each.name().size() + each.value().size();
  if (bytes <= kHeaderBytesMax && headers.size() <= kHeadersMax) return {};
  return Refusal{Errc::invalid, "a route sets at most 50 headers and 8 KiB in each direction"};
}

Result<void> set_sticky(RouteSpec& route, const std::string& value) {
  const std::optional<bool> flag = truth_of(value);
  const bool is_meant_as_flag =
      std::set<std::string>{"", "0", "1", "no", "yes", "off", "on"}.contains(lower_case(value));
  if (!flag && (is_meant_as_flag || value.size() > kWordBytesMax || !consists_of(value, "-_.")))
    return expected("true, false or the name of a cookie", value);
  if (flag.value_or(true)) route.set_sticky_cookie(flag ? std::string{kCookieDefault} : value);
  return {};
}

Result<std::string> canonical_logged(const std::string& typed) {
  if (typed.size() > kWordBytesMax || !consists_of(typed, "-_") || switch_in(typed))
    return expected("off, or a list of the word query and names of headers", typed);
  std::string name = lower_case(typed);
  if (name == "authorization" || name == "proxy-authorization" || name == "cookie")
    return Refusal{Errc::invalid, "must not name " + name + ", which contains credentials"};
  return name;
}

Result<void> set_logged(RouteSpec& route, const std::string& value) {
  route.set_logs_nothing(lower_case(value) == "off" || truth_of(value) == false);  // YAML reads `off` as false
  if (route.logs_nothing()) return {};
  Result<void> set = set_list(*route.mutable_logged(), value, canonical_logged);
  if (set && route.logged_size() > kLoggedMax)
    return Refusal{Errc::invalid, "has more than " + std::to_string(kLoggedMax) + " entries"};
  return set;
}

struct RouteKey {
  std::string_view key;
  Result<void> (*set)(RouteSpec&, const std::string&);
};
constexpr std::array kRouteKeys{
    RouteKey{"allow", set_allowed},
    RouteKey{"certificate", set_file_name<&RouteSpec::mutable_certificate>},
    RouteKey{"drain-timeout", set_time<&RouteSpec::set_drain_ns, 0>},
    RouteKey{"host", set_hosts},
    RouteKey{"https", set_https},
    RouteKey{"idle-timeout", set_time<&RouteSpec::set_idle_ns, kTimeMin_ns>},
    RouteKey{"log", set_logged},
    RouteKey{"maintenance", set_flag<&RouteSpec::set_maintenance>},
    RouteKey{"maintenance-page", set_file_name<&RouteSpec::mutable_maintenance_page>},
    RouteKey{"passwords", set_file_name<&RouteSpec::mutable_passwords>},
    RouteKey{"path", set_paths},
    RouteKey{"port", set_port},
    RouteKey{"protocol", set_protocol},
    RouteKey{"rate-limit", set_rate_limit},
    RouteKey{"redirect", set_redirect},
    RouteKey{"sticky", set_sticky},
    RouteKey{"strip-path", set_flag<&RouteSpec::set_strips_path>},
    RouteKey{"timeout", set_time<&RouteSpec::set_timeout_ns, kTimeMin_ns>},
};

bool is_header_key(std::string_view key) { return key == kRequestHeaderKey || key == kResponseHeaderKey; }

Result<void> take_label(const Label& label, std::map<std::string, RouteSpec>& routes) {
  const std::string rest = label.key().substr(kLabelPrefix.size());
  const std::size_t dot = is_header_key(rest.substr(0, rest.find('.'))) ? rest.npos : rest.find('.');
  const std::string name = dot == rest.npos ? "" : rest.substr(0, dot);
  const std::string key = dot == rest.npos ? rest : rest.substr(dot + 1);
  const std::string kind = key.substr(0, key.find('.'));
  if (dot == 0 || name.size() > kWordBytesMax || name != lower_case(name) || !consists_of(name, "-"))
    return Refusal{Errc::invalid, "the name of a route consists of lower-case letters, digits and hyphens"};
  const auto* known = std::ranges::find(kRouteKeys, key, &RouteKey::key);
  if (known == kRouteKeys.end() && !is_header_key(kind)) {
    std::vector<std::string> keys;
    keys.reserve(kRouteKeys.size());
    for (const RouteKey& each : kRouteKeys) keys.emplace_back(each.key);
    return Refusal{Errc::invalid, "routes have no such label" + did_you_mean(bounded_text(key, kWordBytesMax), keys)};
  }
  const auto [entry, is_new] = routes.try_emplace(name);
  if (routes.size() > kRoutesMax)
    return Refusal{Errc::invalid, "a service has at most " + std::to_string(kRoutesMax) + " routes"};
  if (is_new) {
    entry->second.set_name(name);
    entry->second.set_drain_ns(kDrainDefault_ns);
  }
  RouteSpec& route = entry->second;
  if (!is_header_key(kind)) return known->set(route, trimmed(label.value()));
  return add_header(kind == kRequestHeaderKey ? *route.mutable_request_headers() : *route.mutable_response_headers(),
                    key.substr(std::min(kind.size() + 1, key.size())), trimmed(label.value()));
}

Refusal about(const RouteSpec& route, const char* key, const std::string& why) {
  return {Errc::invalid, "label " + label_of(route, key) + why};
}

bool redirects_to_itself(const RouteSpec& route) {
  if (route.redirect().empty()) return false;
  const std::string target = lower_case(route.redirect().substr(route.redirect().find("//") + 2)) + "/";
  return std::ranges::any_of(host_paths_of(route),
                             [&](const std::string& own) { return target.starts_with(own + "/"); });
}

Result<void> complete(RouteSpec& route) {
  if (route.hosts().empty()) return about(route, "host", " is missing: it names the route's hosts");
  if (!route.redirect().empty()) route.clear_port();
  if (route.port() == 0 && route.redirect().empty())
    return about(route, "port", " is missing: it names the port on which the tasks listen");
  if (route.https() == RouteSpec::OFF && !route.certificate().empty())
    return about(route, "certificate", ": HTTPS is off for this route");
  const auto is_address = [](const std::string& host) { return host.find_first_not_of("0123456789.") == host.npos; };
  if (route.https() == RouteSpec::REDIRECT && std::ranges::any_of(route.hosts(), is_address))
    return about(route, "host", ": HTTPS needs a name; for an IP address, set " + label_of(route, "https") + "=off");
  if (route.paths().empty()) route.add_paths("");
  if (redirects_to_itself(route)) return about(route, "redirect", " leads to this route again");
  return {};
}

Result<void> check_host_paths(const std::vector<RouteSpec>& routes) {
  std::set<std::string> host_paths;
  for (const RouteSpec& route : routes) {
    for (const std::string& host_path : host_paths_of(route))
      if (!host_paths.insert(host_path).second)
        return about(route, "host", ": another route of the service has " + host_path);
    if (host_paths.size() > kHostPathsMax)
      return about(route, "host",
                   ": a service has at most " + std::to_string(kHostPathsMax) + " pairs of host and path");
  }
  return {};
}

// A label that was meant to guard a route must not be ignored.
Result<void> check_misplaced(const ServiceSpec& spec, bool has_any) {
  const auto wrong = [](const Label& label, const std::string& why) {
    return Refusal{Errc::invalid, "label " + bounded_text(label.key(), kHostBytesMax) + why};
  };
  for (const Label& label : spec.task().container().labels())
    if (label.key().starts_with(kLabelPrefix))
      return wrong(label,
                   " is on the container, but routes need a label of the service: use --label, or deploy.labels");
  for (const Label& label : spec.labels()) {
    if (!has_any || label.key().starts_with(kLabelPrefix)) continue;
    const std::string key = lower_case(label.key());
    const auto lacks_http = [&key](const RouteKey& known) { return key == "skein." + std::string{known.key}; };
    if (key.starts_with("skein.http") || std::ranges::any_of(kRouteKeys, lacks_http))
      return wrong(label, ": the labels of routes begin with " + std::string{kLabelPrefix});
  }
  return {};
}

}  // namespace

std::string label_of(const RouteSpec& route, std::string_view key) {
  return std::string{kLabelPrefix} + (route.name().empty() ? "" : route.name() + ".") + std::string{key};
}

bool has_newer_labels(const ServiceSpec& spec) {
  return has_routes(spec) && std::ranges::any_of(routes_of(spec), [](const RouteSpec& route) {
           return route.logs_nothing() || !route.logged().empty() || route.tls() || !route.redirect().empty() ||
                  !route.request_headers().empty() || !route.response_headers().empty() || route.rate_limit() != 0 ||
                  std::ranges::any_of(route.hosts(), [](const std::string& host) { return host.contains('_'); });
         });
}

bool has_routes(const ServiceSpec& spec) {
  return std::ranges::any_of(spec.labels(), [](const Label& label) { return label.key().starts_with(kLabelPrefix); });
}

bool is_meant_to_serve(const ServiceSpec& spec) { return has_routes(spec) || !spec.endpoint().ports().empty(); }

bool needs_ingress(const ServiceSpec& spec) {
  const auto is_by_mesh = [](const PortConfig& port) { return port.publish_mode() == PortConfig::INGRESS; };
  return std::ranges::any_of(spec.endpoint().ports(), is_by_mesh) || has_routes(spec);
}

Result<std::vector<RouteSpec>> parse_routes(const ServiceSpec& spec) {
  std::map<std::string, RouteSpec> by_name;
  for (const Label& label : spec.labels()) {
    if (!label.key().starts_with(kLabelPrefix)) continue;
    if (const Result<void> taken = take_label(label, by_name); !taken)
      return Refusal{Errc::invalid, "label " + bounded_text(label.key(), kHostBytesMax) + ": " + taken.refusal().text};
  }
  if (const Result<void> placed = check_misplaced(spec, !by_name.empty()); !placed) return placed.refusal();
  std::vector<RouteSpec> routes;
  for (auto& [name, route] : by_name) {
    if (const Result<void> whole = complete(route); !whole) return whole.refusal();
    routes.push_back(std::move(route));
  }
  if (routes.empty()) return routes;
  if (service::is_job(spec)) return about(routes.front(), "host", ": a job cannot have routes");
  for (const NetworkAttachmentConfig& attachment : service::networks(spec))
    if (attachment.target() == network::kHost)
      return about(routes.front(), "host", ": a service on the network host cannot have routes");
  if (const Result<void> distinct = check_host_paths(routes); !distinct) return distinct.refusal();
  return routes;
}

std::vector<RouteSpec> routes_of(const ServiceSpec& spec) {
  Result<std::vector<RouteSpec>> routes = parse_routes(spec);
  return routes ? *std::move(routes) : std::vector<RouteSpec>{};
}

std::vector<std::string> host_paths_of(const RouteSpec& route) {
  std::vector<std::string> host_paths;
  for (const std::string& host : route.hosts())
    for (const std::string& path : route.paths()) host_paths.push_back(host + path);
  return host_paths;
}

std::vector<std::string> host_paths_of(const ServiceSpec& spec) {
  std::vector<std::string> host_paths;
  for (const RouteSpec& route : routes_of(spec))
    for (std::string& host_path : host_paths_of(route)) host_paths.push_back(std::move(host_path));
  return host_paths;
}

std::string key_of(const std::string& service_id, const RouteSpec& route) { return service_id + "." + route.name(); }

std::vector<std::string> file_names(const ServiceSpec& spec, const std::string& typed) {
  const std::string prefix = service::stack_prefix(spec);
  if (prefix.empty()) return {typed};
  return {prefix + typed, typed};
}

Result<std::vector<std::string>> parse_addresses(std::string_view text) {
  Texts list;
  if (const Result<void> taken = set_list(list, text, canonical_cidr); !taken) return taken.refusal();
  return std::vector<std::string>{list.begin(), list.end()};
}

}  // namespace skein::route
