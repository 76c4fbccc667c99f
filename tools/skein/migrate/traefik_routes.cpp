#include "tools/skein/migrate/traefik_routes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "events/domain/spec/route_labels.h"
#include "tools/skein/format/json_part.h"
#include "tools/skein/migrate/traefik_routers.h"

namespace skein::cli {
namespace {

using RouteKeys = std::map<std::string, std::string>;
using HostAndPath = std::pair<std::string, std::string>;

bool has_routers(const TraefikOptions& labels) {
  return std::ranges::any_of(options_under(labels, "traefik."),
                             [](const auto& label) { return label.first.find(".routers.") != std::string::npos; });
}

bool has_frontends(const TraefikOptions& labels) {
  return std::ranges::any_of(options_under(labels, "traefik."),
                             [](const auto& label) { return label.first.ends_with("frontend.rule"); });
}

bool protects_more(const RouterClaim& claim, const RouterClaim& other) {
  return std::ranges::any_of(std::initializer_list<const char*>{"passwords", "allow"}, [&](const char* key) {
    return claim.labels.contains(key) && (!other.labels.contains(key) || other.labels.at(key) != claim.labels.at(key));
  });
}

std::string shown_path(const std::string& path) { return path.empty() ? "/" : path; }

// The claims of all services. In Skein the longest path wins, in Traefik the highest priority.
class ClaimTable {
 public:
  explicit ClaimTable(const std::map<std::string, ServiceRouters>& services) {
    for (const auto& [service, routers] : services)
      for (const RouterClaim& claim : routers.claims) by_place_[{claim.host, claim.path}].push_back({&service, &claim});
  }

  std::string fault_of(const std::string& service, const RouterClaim& claim) const {
    for (std::size_t end = claim.path.size(); end != std::string::npos;
         end = end == 0 ? std::string::npos : claim.path.rfind('/', end - 1)) {
      const auto host_path = by_place_.find({claim.host, claim.path.substr(0, end)});
      if (host_path == by_place_.end()) continue;
      for (const Owned& other : host_path->second)
        if (std::string fault = conflict(claim, *other.claim, *other.service == service); !fault.empty()) return fault;
    }
    return {};
  }

 private:
  struct Owned {
    const std::string* service;
    const RouterClaim* claim;
  };

  // `other` has the same path or a shorter one.
  static std::string conflict(const RouterClaim& claim, const RouterClaim& other, bool is_same_service) {
    if (claim.redirects || other.redirects) return {};
    const bool competes = other.is_secure == claim.is_secure;
    const bool is_equal = is_same_service && other.labels == claim.labels;
    if (other.path == claim.path)
      return competes && !is_equal ? "router " + other.router + " has the same host and path" : "";
    if (competes && !is_equal && other.priority >= claim.priority)
      return "router " + other.router + " has a shorter path, but no lower priority";
    if (is_same_service && claim.ends_in_segment && protects_more(claim, other))
      return fmt::format(
          "it also protects paths like {0}.php, which would get the route of {1}; write PathPrefix(`{0}/`)", claim.path,
          other.router);
    return {};
  }

  std::map<HostAndPath, std::vector<Owned>> by_place_;
};

// What each host and path gets, with the key https.
std::map<HostAndPath, RouteKeys> join_schemes(const std::vector<RouterClaim>& claims, ConvertedRoutes& out) {
  std::map<HostAndPath, RouteKeys> host_paths;
  std::set<HostAndPath> secure;
  for (const RouterClaim& claim : claims)
    if (claim.is_secure) {
      host_paths[{claim.host, claim.path}] = claim.labels;
      secure.insert({claim.host, claim.path});
    }
  for (const RouterClaim& claim : claims) {
    if (claim.ends_in_segment) out.notes.insert("paths match by whole segments");
    if (claim.is_secure || claim.redirects) continue;
    const HostAndPath host_path{claim.host, claim.path};
    RouteKeys keys = claim.labels;
    if (secure.contains(host_path)) {
      host_paths[host_path].erase("https");
      if (claim.fault.empty() && host_paths[host_path] == keys)
        host_paths[host_path]["https"] = "optional";
      else
        out.notes.insert("router " + claim.router + " becomes a redirect to HTTPS");
    } else if (claim.fault.empty()) {
      keys["https"] = "off";
      host_paths[host_path] = std::move(keys);
    } else {
      out.faults.insert("router " + claim.router + ": " + claim.fault);
    }
  }
  return host_paths;
}

// A route has each of its paths on each of its hosts.
void write_labels(const std::map<HostAndPath, RouteKeys>& host_paths, ConvertedRoutes& out) {
  std::map<std::pair<RouteKeys, std::string>, std::vector<std::string>> paths;  // by keys and host
  for (const auto& [host_path, keys] : host_paths)
    paths[{keys, host_path.first}].push_back(shown_path(host_path.second));
  std::map<std::pair<std::vector<std::string>, RouteKeys>, std::vector<std::string>> hosts;
  for (const auto& [of, list] : paths) hosts[{list, of.first}].push_back(of.second);
  int number = 0;
  for (const auto& [of, list] : hosts) {
    RouteKeys keys = of.second;
    keys["host"] = fmt::format("{}", fmt::join(list, ","));
    if (of.first != std::vector<std::string>{"/"}) keys["path"] = fmt::format("{}", fmt::join(of.first, ","));
    const std::string name = ++number == 1 ? "" : fmt::format("route{}.", number);
    for (const auto& [key, value] : keys) out.labels[std::string{route::kLabelPrefix} + name + key] = value;
  }
}

ConvertedRoutes convert(const std::string& service, const ServiceRouters& routers, const ClaimTable& table) {
  ConvertedRoutes out;
  out.faults = routers.faults;
  for (const RouterClaim& claim : routers.claims)
    if (const std::string fault = claim.fault.empty() ? table.fault_of(service, claim) : ""; !fault.empty())
      out.faults.insert("router " + claim.router + ": " + fault);
  const std::map<HostAndPath, RouteKeys> host_paths = join_schemes(routers.claims, out);
  if (!out.faults.empty()) return {{}, {}, {}, out.faults};
  for (const auto& [host_path, keys] : host_paths)
    if (const auto secret = keys.find("passwords"); secret != keys.end()) {
      const auto lines = routers.passwords.find(secret->second);
      out.passwords[secret->second] = lines == routers.passwords.end() ? "" : lines->second;
    }
  for (const std::string& what : routers.dropped) out.notes.insert("left out: " + what);
  write_labels(host_paths, out);
  return out;
}

// A router in the labels of another service may protect a path of this one.
std::map<std::string, std::string> foreign_routers(const std::vector<Json>& services) {
  std::map<std::string, std::string> by_balancer;
  for (const Json& service : services) {
    const TraefikOptions labels = labels_of_service(service);
    const auto own = options_by_name(labels, "traefik.http.services.");
    for (const auto& [name, router] : options_by_name(labels, "traefik.http.routers."))
      if (const std::string target = local_name(option_text(router, "service")); !own.contains(target))
        by_balancer[target] = name;
  }
  return by_balancer;
}

// The paths of a refused service would get the route of a shorter path, without their middlewares. So that one is
// refused too, which may expose further paths.
void refuse_exposing(const std::map<std::string, ServiceRouters>& routers,
                     std::map<std::string, ConvertedRoutes>& converted) {
  std::multimap<std::string, std::pair<const std::string*, const RouterClaim*>> by_host;
  std::vector<const std::string*> refused;
  for (const auto& [service, own] : routers) {
    if (!converted.at(service).faults.empty()) refused.push_back(&service);
    for (const RouterClaim& claim : own.claims)
      if (!claim.redirects) by_host.emplace(claim.host, std::pair{&service, &claim});
  }
  for (std::size_t next = 0; next < refused.size(); ++next)
    for (const GuardedHostPath& host_path : routers.at(*refused[next]).guarded)
      for (auto [at, end] = by_host.equal_range(host_path.host); at != end; ++at) {
        const auto [service, claim] = at->second;
        ConvertedRoutes& out = converted.at(*service);
        if (!out.faults.empty() || (host_path.path && !(*host_path.path + "/").starts_with(claim->path + "/")))
          continue;
        out = {};
        out.faults.insert(
            fmt::format("router {}: it would get the requests for router {} of {}, which is refused, "
                        "without its middlewares",
                        claim->router, host_path.router, *refused[next]));
        refused.push_back(service);
      }
}

}  // namespace

std::map<std::string, ConvertedRoutes> convert_traefik_labels(const std::vector<Json>& services,
                                                              const TraefikEntries& stated,
                                                              const TraefikFilesByService& files,
                                                              const std::set<std::string>& known_secrets) {
  const TraefikSetup setup{services, stated, files};
  const TraefikMiddlewares middlewares{services, files, known_secrets};
  const std::map<std::string, std::string> foreign = foreign_routers(services);
  std::map<std::string, ServiceRouters> routers;
  for (const Json& service : services) {
    const TraefikOptions labels = labels_of_service(service);
    const bool has_own_routes = !options_under(labels, route::kLabelPrefix).empty();
    if (is_traefik(service) || has_own_routes || (!has_routers(labels) && !has_frontends(labels))) continue;
    const Result<std::optional<TraefikEntries>> entries = setup.entries_for(labels);
    if (entries && !*entries) continue;
    ServiceRouters& own = routers[text_part(part(service, "Spec"), "Name")];
    if (!has_routers(labels))
      own.faults.insert("its labels are those of Traefik 1");
    else if (!entries)
      own.faults.insert(entries.refusal().text);
    else
      own = read_routers(labels, **entries, middlewares);
    for (const auto& [name, options] : options_by_name(labels, "traefik.http.services."))
      if (const auto router = foreign.find(name); router != foreign.end())
        own.faults.insert("router " + router->second + ": it leads here from the labels of another service");
  }
  if (routers.empty()) return {};
  for (const auto& [service, own] : files) {
    ServiceRouters& of_files = routers["the files of " + service];
    of_files.faults.insert("routers of files are not converted");
    of_files.guarded = guarded_by_files(own.dynamic, middlewares);
  }
  const ClaimTable table{routers};
  std::map<std::string, ConvertedRoutes> converted;
  for (const auto& [service, own] : routers) converted[service] = convert(service, own, table);
  refuse_exposing(routers, converted);
  return converted;
}

}  // namespace skein::cli
