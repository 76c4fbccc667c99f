// Which subnet a bridge gets: the first of the pool that overlaps no address and no route of the node. Pure.
//
// Routes that are shorter than /8 count as default routes; VPNs use 0.0.0.0/1 and 128.0.0.0/1. If routes cover the
// whole pool, as 172.16.0.0/12 and 192.168.0.0/16 do, the subnet may be a part of one. The pool is Docker's, without
// 172.17.0.0/16 (docker0's). A bridge of ours that is already there decides (its memory file was lost).
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "netmesh/plan/ipv4.h"
#include "netmesh/plan/netns.h"

namespace skein::mesh {

std::vector<std::string> default_bridge_pool();  // 172.18.0.0/16 ... 172.31.0.0/16, 192.168.0.0/20 ...

std::optional<Subnet> network_of(const std::string& cidr);  // "10.1.2.3/24" -> 10.1.2.0/24

std::vector<Subnet> link_subnets(const std::map<std::string, SeenLink>& links);
std::vector<Subnet> routed_subnets(const std::set<Route>& routes);

Result<Subnet> choose_subnet(const std::vector<std::string>& pool, const std::map<std::string, SeenLink>& links,
                             const std::set<Route>& routes);

}  // namespace skein::mesh
