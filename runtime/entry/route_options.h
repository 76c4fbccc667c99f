// The options of routes as data in HAProxy's map, and the rules that read them (docs/dev/design/routes.md). The rules
// are the same for all routes, so an option changes without a reload. Pure.
//
// The rules expect the value of the request's entry in txn.route. REQUIRES: values are checked (route_labels.h).
#pragma once
#include <map>
#include <string>

#include "events/proto/routes.pb.h"

namespace skein::entry {

// Begins the entry by which a route is found by its key. Hosts and paths are looked up in lower case.
inline constexpr const char* kRouteKeyMark = "KEY-";

// "host/path/" -> "BACKEND:KEY:REDIRECT", with options followed by ":ALLOW:MAINTENANCE:PREFIX:COOKIE:TIMEOUT:IDLE:+".
// The entries of allowed addresses come first, so that they exist when a value begins to refer to them.
std::map<std::string, std::string> map_entries(const std::string& backend, const EntryRoute& route);

// The last http-request rules of a frontend.
std::string frontend_option_rules(const std::string& map_path);
// What HAProxy accepts only in a backend. `page_path`: of the route's maintenance page; empty: it has none.
std::string backend_option_rules(const std::string& page_path);

}  // namespace skein::entry
