// The options of a route that are rules of its own backend, so that a change needs a reload. Pure.
//
// REQUIRES: values are checked (route_labels.h).
#pragma once
#include <string>

#include "events/proto/routes.pb.h"

namespace skein::entry {

// All are empty for a route without that option.
std::string rate_limit_rules(const std::string& backend, const RouteSpec& route);
std::string rate_limit_table(const std::string& backend, const RouteSpec& route);  // a section of its own
std::string header_rules(const RouteSpec& route);
std::string redirect_rule(const RouteSpec& route);

}  // namespace skein::entry
