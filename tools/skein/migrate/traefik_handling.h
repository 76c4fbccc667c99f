// What Traefik does with the requests of a router, in the terms of Skein's routes: its middlewares and its balancer.
// An option that is not known here is refused, because it may protect the page. Pure.
#pragma once
#include <compare>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "tools/skein/migrate/traefik_redirects.h"
#include "tools/skein/migrate/traefik_setup.h"

namespace skein::cli {

struct TraefikHandling {
  std::map<std::string, std::string> labels;  // by the key of a route label
  std::vector<std::string> stripped;          // prefixes
  std::vector<RedirectPattern> patterns;
  bool redirects = false;         // to HTTPS
  std::string password_lines;     // for the secret that `passwords` names; empty: the user provides it
  std::set<std::string> dropped;  // what is left out without harm, for the user
};

class TraefikMiddlewares {
 public:
  // `known_secrets`: those that exist, or for which the user has given a file.
  TraefikMiddlewares(const std::vector<Json>& services, const TraefikFilesByService& files,
                     std::set<std::string> known_secrets);

  // `names`: as in a router's label. It stops after a redirect if `is_plain`, because no request gets further.
  Result<void> apply(const std::string& names, bool is_plain, TraefikHandling& handling) const;
  // Whether the TLS options of this name are known, and ask for no certificate. Empty: none are named.
  bool accepts_any_client(const std::string& tls_options) const;

 private:
  Result<void> apply_one(const std::string& name, const std::string& kind, const TraefikOptions& options,
                         TraefikHandling& handling) const;
  Result<void> apply_passwords(const std::string& name, const TraefikOptions& options, TraefikHandling& handling) const;

  std::map<std::string, TraefikOptions> by_name_;  // no options: services define it differently
  std::map<std::string, bool> tls_options_;        // whether they accept any client
  std::string unread_;                             // as in TraefikFiles
  const std::set<std::string> known_secrets_;
};

// `options`: those under traefik.http.services.NAME.
Result<void> apply_balancer(const TraefikOptions& options, TraefikHandling& handling);

// A list of middlewares in a file, with "@file" after each name that has no provider.
std::string of_file_provider(const std::string& names);
// Without "@docker" or "@swarm", in lower case.
std::string local_name(const std::string& reference);

}  // namespace skein::cli
