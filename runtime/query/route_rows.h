// The rows of a list of HTTP routes, for `skein` and the console. Pure.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "events/proto/routes.pb.h"
#include "events/proto/state.pb.h"

namespace skein {

struct RouteRow {
  const Service* service = nullptr;
  RouteSpec spec;

  std::vector<std::string> options() const;              // such as "sticky" and "timeout=5s"
  std::string https() const;                             // as its label has it
  std::string problem(const RouteStatus& status) const;  // empty: it has none
};
using RouteRows = std::map<std::string, RouteRow>;  // by host and path

void add_route_rows(const Service& service, RouteRows& rows);  // they point to `service`

}  // namespace skein
