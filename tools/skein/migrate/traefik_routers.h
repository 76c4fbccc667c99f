// Reads the routers in the labels of one service: who gets which host and path, by HTTP or by HTTPS. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/skein/migrate/traefik_handling.h"

namespace skein::cli {

// One host and path of one router, on port 80 or 443.
struct RouterClaim {
  std::string router;
  std::string host;
  std::string path;              // without the last slash; empty: all
  bool ends_in_segment = false;  // Traefik also matches paths whose segment only begins so
  bool is_secure = false;
  std::int64_t priority = 0;
  bool redirects = false;                     // to HTTPS; then it has no labels
  std::map<std::string, std::string> labels;  // as TraefikHandling's, and strip-path
  std::string fault;                          // of a claim on port 80, which a redirect may replace
};

// What a router may keep from some clients, also one that cannot be converted.
struct GuardedHostPath {
  std::string router, host;
  std::optional<std::string> path;  // unset: its rule cannot be read, so any path
};

struct ServiceRouters {
  std::vector<RouterClaim> claims;
  std::set<std::string> faults;                  // "router web: its rule uses Header()"
  std::set<std::string> dropped;                 // as TraefikHandling's
  std::map<std::string, std::string> passwords;  // lines by the name of their secret
  std::vector<GuardedHostPath> guarded;
};

ServiceRouters read_routers(const TraefikOptions& labels, const TraefikEntries& entries,
                            const TraefikMiddlewares& middlewares);

// What the routers in Traefik's dynamic files may keep from some clients.
std::vector<GuardedHostPath> guarded_by_files(const TraefikOptions& dynamic, const TraefikMiddlewares& middlewares);

}  // namespace skein::cli
