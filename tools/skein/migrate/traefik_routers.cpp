#include "tools/skein/migrate/traefik_routers.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "events/base/text.h"
#include "tools/skein/format/text_format.h"
#include "tools/skein/migrate/traefik_redirects.h"
#include "tools/skein/migrate/traefik_rule.h"

namespace skein::cli {
namespace {

constexpr std::size_t kClaimsMax = 4 * kRuleHostPathsMax;  // of a service
constexpr std::array<std::string_view, 8> kRouterOptions{"rule",     "entrypoints", "middlewares",      "service",
                                                         "priority", "tls",         "tls.certresolver", "rulesyntax"};

std::string without_last_slash(std::string path) {
  if (path.ends_with('/')) path.pop_back();
  return path;
}

// Traefik removes the first of the prefixes with which a request's path begins. A route removes its own path or none.
Result<bool> strips_path(const std::vector<std::string>& prefixes, const std::string& path) {
  for (const std::string& typed : prefixes) {
    const std::string prefix = without_last_slash(typed);
    if (prefix == path) return !path.empty();
    if (path.starts_with(prefix) || prefix.starts_with(path))
      return Refusal{Errc::invalid, "it strips " + typed + ", which is not the prefix in its rule"};
  }
  return false;
}

// Of a rule that cannot be read as a whole, every quoted text may be a host.
std::vector<GuardedHostPath> guarded_host_paths(const std::string& router, const std::string& rule) {
  std::vector<GuardedHostPath> guarded;
  if (const Result<std::vector<RuleHostPath>> host_paths = parse_traefik_rule(rule)) {
    for (const RuleHostPath& host_path : *host_paths)
      guarded.push_back({router, host_path.host, without_last_slash(host_path.prefix)});
    return guarded;
  }
  for (std::size_t open = rule.find_first_of("`\""); open != std::string::npos && guarded.size() < kRuleHostPathsMax;) {
    const std::size_t close = std::min(rule.find(rule[open], open + 1), rule.size());
    guarded.push_back({router, lower(rule.substr(open + 1, close - open - 1)), std::nullopt});
    open = rule.find_first_of("`\"", close + 1);
  }
  return guarded;
}

bool may_guard(const RouterClaim& claim) {
  return !claim.fault.empty() || claim.labels.contains("passwords") || claim.labels.contains("allow");
}

class RouterReader {
 public:
  RouterReader(const TraefikOptions& labels, const TraefikEntries& entries, const TraefikMiddlewares& middlewares)
      : balancers_{options_by_name(labels, "traefik.http.services.")}, entries_{entries}, middlewares_{middlewares} {}

  void read(const std::string& name, const TraefikOptions& router) {
    const auto before = std::ssize(out_.claims);
    const Result<void> read = read_router(name, router);
    if (!read) out_.faults.insert("router " + name + ": " + read.refusal().text);
    const bool guards = read ? std::any_of(out_.claims.begin() + before, out_.claims.end(), may_guard)
                             : router.contains("middlewares") || router.contains("tls.options");
    if (guards && out_.guarded.size() < kClaimsMax)
      for (GuardedHostPath& host_path : guarded_host_paths(name, option_text(router, "rule")))
        out_.guarded.push_back(std::move(host_path));
  }
  ServiceRouters take() { return std::move(out_); }

 private:
  Result<std::vector<const TraefikEntry*>> entries_of(const TraefikOptions& router) const {
    std::vector<const TraefikEntry*> found;
    for (const std::string& name : comma_list(lower(option_text(router, "entrypoints")))) {
      const auto entry = entries_.find(name);
      if (entry == entries_.end()) return Refusal{Errc::invalid, "its entry point " + name + " is not known"};
      found.push_back(&entry->second);
    }
    if (!found.empty()) return found;
    const bool has_defaults = std::ranges::any_of(entries_, [](const auto& each) { return each.second.is_default; });
    for (const auto& [name, entry] : entries_)
      if (entry.is_default || !has_defaults) found.push_back(&entry);
    return found;
  }

  Result<void> read_router(const std::string& name, const TraefikOptions& router) {
    for (const auto& [key, value] : router)
      if (std::ranges::find(kRouterOptions, key) == kRouterOptions.end() && !key.starts_with("tls.domains") &&
          !key.starts_with("observability.") && (key != "tls.options" || !middlewares_.accepts_any_client(value)))
        return Refusal{Errc::invalid, "its option " + key + " cannot be kept"};
    if (!router.contains("rule")) return Refusal{Errc::invalid, "it has no rule"};
    const Result<std::vector<RuleHostPath>> host_paths = parse_traefik_rule(option_text(router, "rule"));
    if (!host_paths) return host_paths.refusal();
    const Result<std::vector<const TraefikEntry*>> entries = entries_of(router);
    if (!entries) return entries.refusal();
    const bool has_tls = is_option_true(router, "tls") || !options_under(router, "tls.").empty();
    bool is_public = false;
    for (const TraefikEntry* entry : *entries) {
      const bool is_secure = has_tls || entry->has_tls;
      if (entry->public_port != (is_secure ? 443 : 80)) continue;
      if (is_secure && !middlewares_.accepts_any_client(entry->tls_options))
        return Refusal{Errc::invalid, "the TLS options of its entry point cannot be kept"};
      is_public = true;
      if (auto added = add_claims(name, router, *host_paths, *entry, is_secure); !added) return added;
    }
    if (is_public) return {};
    return Refusal{Errc::invalid, "it serves neither HTTP on the published port 80 nor HTTPS on 443"};
  }

  Result<void> handle(const TraefikOptions& router, const TraefikEntry& entry, bool is_secure,
                      TraefikHandling& handling) const {
    handling.redirects = entry.redirects;
    const std::string names = entry.middlewares + "," + option_text(router, "middlewares");
    if (auto kept = middlewares_.apply(names, !is_secure, handling); !kept) return kept;
    handling.redirects = handling.redirects && !is_secure;
    if (handling.redirects) return {};
    const std::string service = local_name(option_text(router, "service"));
    if (service.empty() && balancers_.size() > 1) return Refusal{Errc::invalid, "it names none of the services"};
    const auto balancer = service.empty() ? balancers_.begin() : balancers_.find(service);
    if (balancer == balancers_.end() && !service.empty())
      return Refusal{Errc::invalid, "it leads to " + service + ", which the labels of this service do not define"};
    return apply_balancer(balancer == balancers_.end() ? TraefikOptions{} : balancer->second, handling);
  }

  Result<void> add_claims(const std::string& name, const TraefikOptions& router,
                          const std::vector<RuleHostPath>& host_paths, const TraefikEntry& entry, bool is_secure) {
    if (out_.claims.size() + host_paths.size() > kClaimsMax)
      return Refusal{Errc::invalid, "the service has too many hosts and paths"};
    TraefikHandling handling;
    const Result<void> handled = handle(router, entry, is_secure, handling);
    RouterClaim claim;
    claim.router = name;
    claim.is_secure = is_secure;
    claim.priority = leading_number(option_text(router, "priority"), claim.priority);
    if (claim.priority == 0) claim.priority = static_cast<std::int64_t>(option_text(router, "rule").size());
    for (const RuleHostPath& host_path : host_paths) {
      claim.host = host_path.host;
      claim.path = without_last_slash(host_path.prefix);
      claim.ends_in_segment = !claim.path.empty() && !host_path.prefix.ends_with('/');
      const Result<std::string> target = redirect_target(handling.patterns, is_secure, claim.host);
      if (!target) return target.refusal();
      claim.redirects = handling.redirects || (!is_secure && *target == "https://" + claim.host);
      if (!target->empty() && !claim.redirects) {
        claim.fault.clear();
        claim.labels = {{"redirect", *target}};
        out_.claims.push_back(claim);
        continue;
      }
      const Result<bool> strips = handled ? strips_path(handling.stripped, claim.path) : handled.refusal();
      if (!strips && is_secure) return strips.refusal();
      claim.fault = strips || claim.redirects ? "" : strips.refusal().text;
      claim.labels = handling.labels;
      if (strips && *strips) claim.labels["strip-path"] = "true";
      if (claim.redirects) claim.labels.clear();
      out_.claims.push_back(claim);
    }
    out_.dropped.merge(handling.dropped);
    if (!handling.password_lines.empty()) out_.passwords[handling.labels["passwords"]] = handling.password_lines;
    return {};
  }

  const std::map<std::string, TraefikOptions> balancers_;
  const TraefikEntries& entries_;
  const TraefikMiddlewares& middlewares_;
  ServiceRouters out_;
};

}  // namespace

ServiceRouters read_routers(const TraefikOptions& labels, const TraefikEntries& entries,
                            const TraefikMiddlewares& middlewares) {
  RouterReader reader{labels, entries, middlewares};
  for (const auto& [name, router] : options_by_name(labels, "traefik.http.routers.")) reader.read(name, router);
  ServiceRouters routers = reader.take();
  for (const char* protocol : {"tcp", "udp"})
    for (const auto& [name, router] : options_by_name(labels, std::string{"traefik."} + protocol + ".routers."))
      routers.faults.insert("router " + name + ": it is for " + protocol + "; publish a port instead");
  return routers;
}

std::vector<GuardedHostPath> guarded_by_files(const TraefikOptions& dynamic, const TraefikMiddlewares& middlewares) {
  std::vector<GuardedHostPath> guarded;
  for (const auto& [name, router] : options_by_name(dynamic, "http.routers.")) {
    TraefikHandling handling;
    if (!middlewares.apply(of_file_provider(option_text(router, "middlewares")), false, handling) ||
        handling.labels.contains("passwords") || handling.labels.contains("allow") ||
        !middlewares.accepts_any_client(option_text(router, "tls.options")))
      guarded.append_range(guarded_host_paths(name, option_text(router, "rule")));
  }
  return guarded;
}

}  // namespace skein::cli
