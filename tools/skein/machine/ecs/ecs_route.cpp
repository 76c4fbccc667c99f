#include "tools/skein/machine/ecs/ecs_route.h"

#include <vector>

#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

struct RouteEntry {
  std::string table, subnet, instance;
};
struct VpcRoutes {
  std::string table;  // the one that belongs to the VPC itself
  std::vector<RouteEntry> entries;
};

Result<std::string> router_of(const EcsSession& session) {
  std::string router;
  const auto searched =
      session.vpc.each("DescribeVpcs", {{"VpcId", session.field("VpcId")}}, {"Vpcs", "Vpc"}, [&](const Json& vpc) {
        router = text_part(vpc, "VRouterId");
        return false;
      });
  if (!searched) return searched.refusal();
  if (router.empty()) return invalid("there is no VPC " + session.field("VpcId") + " in " + session.api.region());
  return router;
}

void read_route_table(const Json& table, VpcRoutes& out) {
  const std::string id = text_part(table, "RouteTableId");
  if (out.table.empty() || text_part(table, "RouteTableType") == "System") out.table = id;
  const Json& entries = part(table, "RouteEntrys", "RouteEntry");  // so it is spelled
  for (const Json& entry : entries.is_array() ? entries : Json::array())
    out.entries.push_back({id, text_part(entry, "DestinationCidrBlock"), text_part(entry, "InstanceId")});
}

// For endpoints of private clouds that have no VPC API.
Result<VpcRoutes> read_routes_by_ecs(const EcsSession& session) {
  const auto router = router_of(session);
  if (!router) return router.refusal();
  VpcRoutes out;
  const auto read = session.api.each("DescribeRouteTables", {{"VRouterId", *router}}, {"RouteTables", "RouteTable"},
                                     [&](const Json& table) {
                                       read_route_table(table, out);
                                       return true;
                                     });
  if (!read) return read.refusal();
  return out;
}

std::string next_hop_of(const Json& entry) {
  const Json& hops = part(entry, "NextHops", "NextHop");
  return hops.is_array() && !hops.empty() ? text_part(hops.front(), "NextHopId") : std::string{};
}

Result<VpcRoutes> read_routes(const EcsSession& session) {
  VpcRoutes out;
  std::vector<std::string> tables;
  const auto listed = session.vpc.each("DescribeRouteTableList", {{"VpcId", session.field("VpcId")}},
                                       {"RouterTableList", "RouterTableListType"}, [&](const Json& table) {
                                         tables.push_back(text_part(table, "RouteTableId"));
                                         if (text_part(table, "RouteTableType") == "System") out.table = tables.back();
                                         return true;
                                       });
  if (!listed && listed.refusal().code == Errc::unimplemented) return read_routes_by_ecs(session);
  if (!listed) return listed.refusal();
  if (out.table.empty()) return invalid("there is no VPC " + session.field("VpcId") + " in " + session.api.region());
  for (const std::string& id : tables) {
    const auto read = session.vpc.each(
        "DescribeRouteEntryList", {{"RouteTableId", id}}, {"RouteEntrys", "RouteEntry"}, [&](const Json& entry) {
          out.entries.push_back({id, text_part(entry, "DestinationCidrBlock"), next_hop_of(entry)});
          return true;
        });
    if (!read) return read.refusal();
  }
  return out;
}

Result<void> change_route(const EcsSession& session, const char* action, const RouteEntry& entry) {
  const bool is_new = action == std::string{"CreateRouteEntry"};
  return not_yet_if_busy(session.vpc.call(action, {{"RouteTableId", entry.table},
                                                   {"DestinationCidrBlock", entry.subnet},
                                                   {"NextHopId", entry.instance},
                                                   {"NextHopType", is_new ? "Instance" : ""}}));
}

}  // namespace

Result<void> add_ecs_route(EcsSession& session) {
  const std::string subnet = session.field("RouteCIDR"), instance = session.field("InstanceId");
  return session.work.wait_for({.what = "the route to the containers"}, [&]() -> Result<void> {
    const auto routes = read_routes(session);
    if (!routes) return routes.refusal();
    for (const RouteEntry& entry : routes->entries)
      if (entry.subnet == subnet)
        return entry.instance == instance ? Result<void>{}
                                          : invalid("the VPC routes " + subnet + " to " + entry.instance + " already");
    auto asked = change_route(session, "CreateRouteEntry", {routes->table, subnet, instance});
    return asked ? not_yet("it is being made") : asked;
  });
}

Result<void> remove_ecs_routes(EcsSession& session) {
  const std::string instance = session.field("InstanceId");
  if (session.field("VpcId").empty() || instance.empty()) return {};
  const auto removed =
      session.work.wait_for({.what = "the route to the containers to be removed"}, [&]() -> Result<void> {
        const auto routes = read_routes(session);
        if (!routes) return routes.refusal();
        bool is_clean = true;
        for (const RouteEntry& entry : routes->entries) {
          if (entry.instance != instance) continue;
          is_clean = false;
          auto asked = change_route(session, "DeleteRouteEntry", entry);
          if (!asked && asked.refusal().code != Errc::not_found) return asked;
        }
        return is_clean ? Result<void>{} : not_yet("it is being removed");
      });
  // A key that may not read routes is no obstacle where the machine has none.
  return session.field("RouteCIDR").empty() ? Result<void>{} : removed;
}

}  // namespace skein::cli
