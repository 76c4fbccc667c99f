// Converts the Traefik labels of a swarm's services to route labels (docs/user/traefik.md).
//
// A service keeps all its routers or is refused: without the router for a protected path, that path would get the
// route of a shorter one. Pure.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/skein/migrate/traefik_setup.h"

namespace skein::cli {

struct ConvertedRoutes {
  std::map<std::string, std::string> labels;     // skein.http.*
  std::map<std::string, std::string> passwords;  // the secrets that they name, with their lines; empty: known already
  std::set<std::string> notes;                   // what differs from Traefik
  std::set<std::string> faults;                  // not empty: the service is refused, and has no labels
};

// By the name of the service; only those with routers that a Traefik serves. `known_secrets`: see TraefikMiddlewares.
std::map<std::string, ConvertedRoutes> convert_traefik_labels(const std::vector<Json>& services,
                                                              const TraefikEntries& stated,
                                                              const TraefikFilesByService& files,
                                                              const std::set<std::string>& known_secrets);

}  // namespace skein::cli
