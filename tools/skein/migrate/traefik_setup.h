// What the configuration of a swarm's Traefik services says: their entry points, and which services they serve. Pure.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "runtime/api/json/json_out.h"

namespace skein::cli {

// Keys are in lower case, as Traefik ignores their case.
using TraefikOptions = std::map<std::string, std::string, std::less<>>;

// The options whose keys begin with `prefix`, without it.
TraefikOptions options_under(const TraefikOptions& options, std::string_view prefix);
// The same, divided by the next part of their keys.
std::map<std::string, TraefikOptions> options_by_name(const TraefikOptions& options, std::string_view prefix);
std::string option_text(const TraefikOptions& options, std::string_view key);  // "": missing
bool is_option_true(const TraefikOptions& options, std::string_view key);
std::vector<std::string> comma_list(std::string_view text);  // without spaces and empty items
TraefikOptions labels_of_service(const Json& service);

struct TraefikEntry {
  int public_port = 0;  // 80 or 443; 0: clients do not reach it there
  bool has_tls = false;
  bool redirects = false;
  bool is_default = false;
  std::string middlewares = {};  // for all its routers
  std::string tls_options = {};
};
using TraefikEntries = std::map<std::string, TraefikEntry>;

struct TraefikFiles {
  TraefikOptions of_start, dynamic;
  bool is_start_known = false;  // whether it has a file for `of_start`
  std::string unread;           // why some may be missing
};
using TraefikFilesByService = std::map<std::string, TraefikFiles>;

bool is_traefik(const Json& service);
TraefikOptions static_options_of(const Json& service);  // its flags, else its variables

// `typed`: "NAME=80" or "NAME=443" each.
Result<TraefikEntries> parse_entry_points(const std::vector<std::string>& typed);

class TraefikSetup {
 public:
  // `stated`: by the user. They give the ports, and are all that is known without Traefik's flags.
  TraefikSetup(const std::vector<Json>& services, TraefikEntries stated, const TraefikFilesByService& files);

  // The entry points for a service with these labels; nullopt: no Traefik serves it. Refused: that is not known.
  Result<std::optional<TraefikEntries>> entries_for(const TraefikOptions& labels) const;

 private:
  struct Instance {
    TraefikEntries entries;
    bool serves_unmarked = true;  // exposedByDefault
    std::string constraints;
  };
  Instance instance_of(const Json& service, const TraefikOptions& flags) const;

  const TraefikEntries stated_;
  std::vector<Instance> instances_;
  std::optional<std::string> unread_;  // a Traefik whose entry points are not known, and why
};

}  // namespace skein::cli
