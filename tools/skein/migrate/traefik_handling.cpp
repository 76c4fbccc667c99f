#include "tools/skein/migrate/traefik_handling.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "events/base/text.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/migrate/traefik_headers.h"

namespace skein::cli {
namespace {

constexpr int kMiddlewaresMax = 100;  // of a router, with those in chains
constexpr std::array<std::string_view, 6> kCryptHashes{":$2y$", ":$2a$", ":$2b$", ":$5$", ":$6$", ":$1$"};
// Without these, no client gets a page that it did not get before.
constexpr auto kHarmlessMiddlewares = std::to_array<std::string_view>(
    {"buffering", "circuitbreaker", "compress", "contenttype", "errors", "inflightreq", "retry"});

Refusal not_kept(const std::string& why) { return {Errc::invalid, why}; }

Result<void> only_options(const TraefikOptions& options, std::initializer_list<std::string_view> known) {
  for (const auto& [key, value] : options)
    if (std::ranges::find(known, key) == known.end()) return not_kept("has the option " + key);
  return {};
}

Result<void> set_once(TraefikHandling& handling, const std::string& key, const std::string& value) {
  if (value.empty()) return not_kept("is empty");
  if (handling.labels.try_emplace(key, value).first->second != value) return not_kept("is the second of its kind");
  return {};
}

bool has_crypt_hash(const std::string& line) {
  const std::string_view hash = std::string_view{line}.substr(std::min(line.find(':'), line.size()));
  return std::ranges::any_of(kCryptHashes, [&](std::string_view begin) { return hash.starts_with(begin); });
}

// Traefik lets a burst pass in addition to the average.
Result<void> apply_rate_limit(const TraefikOptions& options, TraefikHandling& handling) {
  if (auto known = only_options(options, {"", "average", "burst", "period"}); !known) return known;
  const auto average = leading_number<std::uint32_t>(option_text(options, "average"));
  if (average == 0) return {};
  std::string period = options.contains("period") ? option_text(options, "period") : "1";
  if (parse_number<int>(period)) period += "s";
  const std::uint64_t most = average + leading_number<std::uint64_t>(option_text(options, "burst"));
  return set_once(handling, "rate-limit", fmt::format("{}/{}", most, period));
}

}  // namespace

std::string of_file_provider(const std::string& names) {
  return join_text(comma_list(names), ",",
                   [](const std::string& name) { return name.contains('@') ? name : name + "@file"; });
}

std::string local_name(const std::string& reference) {
  const std::string name = lower(reference);
  return name.ends_with("@docker") || name.ends_with("@swarm") ? name.substr(0, name.rfind('@')) : name;
}

TraefikMiddlewares::TraefikMiddlewares(const std::vector<Json>& services, const TraefikFilesByService& files,
                                       std::set<std::string> known_secrets)
    : known_secrets_{std::move(known_secrets)} {
  const auto add = [this](const std::string& name, const TraefikOptions& options) {
    if (TraefikOptions& known = by_name_.try_emplace(name, options).first->second; known != options) known.clear();
  };
  for (const Json& service : services)
    for (const auto& [name, options] : options_by_name(labels_of_service(service), "traefik.http.middlewares."))
      add(name, options);
  for (const auto& [service, own] : files) {
    if (!own.unread.empty()) unread_ = " (" + own.unread + ")";
    for (auto& [name, options] : options_by_name(own.dynamic, "http.middlewares.")) {
      if (const auto chain = options.find("chain.middlewares"); chain != options.end())
        chain->second = of_file_provider(chain->second);
      add(name + "@file", options);
    }
    for (const auto& [name, options] : options_by_name(own.dynamic, "tls.options."))
      tls_options_.try_emplace(name, true).first->second &= options_under(options, "clientauth").empty();
  }
}

bool TraefikMiddlewares::accepts_any_client(const std::string& tls_options) const {
  const auto found = tls_options_.find(lower(tls_options.substr(0, tls_options.find('@'))));
  return tls_options.empty() || (found != tls_options_.end() && found->second);
}

Result<void> TraefikMiddlewares::apply(const std::string& names, bool is_plain, TraefikHandling& handling) const {
  std::vector<std::string> left;  // the next one last
  const auto push = [&left](const std::string& list) {
    const std::vector<std::string> items = comma_list(list);
    left.insert(left.end(), items.rbegin(), items.rend());
  };
  push(names);
  for (int count = 0; !left.empty() && !(is_plain && handling.redirects); ++count) {
    if (count == kMiddlewaresMax) return not_kept("it has more than 100 middlewares");
    const std::string name = local_name(left.back());
    left.pop_back();
    const auto found = by_name_.find(name);
    if (found == by_name_.end()) return not_kept("middleware " + name + " is not defined by labels or files" + unread_);
    const auto kinds = options_by_name(found->second, "");
    if (kinds.size() != 1) return not_kept("middleware " + name + " has several definitions");
    const auto& [kind, options] = *kinds.begin();
    if (kind == "chain")
      push(option_text(options, "middlewares"));
    else if (const Result<void> kept = apply_one(name, kind, options, handling); !kept)
      return not_kept(fmt::format("middleware {} ({}) {}", name, kind, kept.refusal().text));
  }
  return {};
}

Result<void> TraefikMiddlewares::apply_one(const std::string& name, const std::string& kind,
                                           const TraefikOptions& options, TraefikHandling& handling) const {
  if (kind == "basicauth") return apply_passwords(name, options, handling);
  if (kind == "ipallowlist" || kind == "ipwhitelist") {
    if (auto known = only_options(options, {"sourcerange"}); !known) return known;
    return set_once(handling, "allow",
                    fmt::format("{}", fmt::join(comma_list(option_text(options, "sourcerange")), ",")));
  }
  if (kind == "redirectscheme") {
    if (option_text(options, "scheme") != "https" ||
        (options.contains("port") && option_text(options, "port") != "443"))
      return not_kept("does not lead to HTTPS on port 443");
    handling.redirects = true;
    return {};
  }
  if (kind == "stripprefix") {
    if (!handling.stripped.empty()) return not_kept("is the second of its kind");
    handling.stripped = comma_list(option_text(options, "prefixes"));
    return only_options(options, {"prefixes", "forceslash"});
  }
  if (kind == "headers") return apply_headers(options, name.ends_with("@file"), handling);
  if (kind == "ratelimit") return apply_rate_limit(options, handling);
  if (kind == "redirectregex") {
    handling.patterns.push_back({option_text(options, "regex"), option_text(options, "replacement")});
    if (ignores_paths(handling.patterns.back())) return {};
    handling.patterns.pop_back();
    return not_kept("depends on the path");
  }
  if (!std::ranges::contains(kHarmlessMiddlewares, kind)) return not_kept("cannot be kept");
  handling.dropped.insert(fmt::format("middleware {} ({})", name, kind));
  return {};
}

Result<void> TraefikMiddlewares::apply_passwords(const std::string& name, const TraefikOptions& options,
                                                 TraefikHandling& handling) const {
  if (auto known = only_options(options, {"users", "usersfile", "realm", "removeheader"}); !known) return known;
  if (is_option_true(options, "removeheader")) handling.labels["request-header.authorization"] = "";
  std::string secret = name + "-passwords";
  std::ranges::replace(secret, '@', '-');
  if (!known_secrets_.contains(secret)) {
    const std::vector<std::string> users = comma_list(option_text(options, "users"));
    if (options.contains("usersfile") || users.empty() || !std::ranges::all_of(users, has_crypt_hash))
      return not_kept(fmt::format("has {}: make a file with \"htpasswd -B\" and add --secret {}=FILE",
                                  options.contains("usersfile") ? "its users in a file" : "hashes that are not bcrypt",
                                  secret));
    handling.password_lines = fmt::format("{}\n", fmt::join(users, "\n"));
  }
  return set_once(handling, "passwords", secret);
}

Result<void> apply_balancer(const TraefikOptions& options, TraefikHandling& handling) {
  constexpr std::string_view kBalancer = "loadbalancer.";
  for (const auto& [whole_key, value] : options) {
    const std::string key = whole_key.starts_with(kBalancer) ? whole_key.substr(kBalancer.size()) : "";
    const bool is_true = is_option_true(options, whole_key);
    if (key == "server.port") {
      handling.labels["port"] = value;
    } else if (key == "server.scheme" && (value == "h2c" || value == "https")) {
      handling.labels["protocol"] = value;
    } else if (key == "serverstransport") {
      handling.dropped.insert("the options of the transport " + value);
    } else if (key == "sticky.cookie.name") {
      handling.labels["sticky"] = value;
    } else if (key == "sticky" || key == "sticky.cookie") {
      if (lower(value) != "false") handling.labels.try_emplace("sticky", "true");
    } else if (key.starts_with("sticky.cookie.")) {
      handling.labels.try_emplace("sticky", "true");
      handling.dropped.insert("the attributes of the sticky cookie");
    } else if (key.starts_with("healthcheck.")) {
      handling.dropped.insert("Traefik's health check");
    } else if (!(key == "server.scheme" && value == "http") && !(key == "passhostheader" && is_true) &&
               key != "responseforwarding.flushinterval") {
      return not_kept(fmt::format("the option {}={} of its service cannot be kept", whole_key, value));
    }
  }
  if (!handling.labels.contains("port")) return not_kept("its service has no loadbalancer.server.port");
  return {};
}

}  // namespace skein::cli
