#include "netmesh/plan/subnet_choice.h"

#include <fmt/format.h>

#include <algorithm>

#include "netmesh/plan/names.h"

namespace skein::mesh {

std::optional<Subnet> network_of(const std::string& cidr) {
  const auto slash = cidr.find('/');
  const auto address = Ipv4::parse(cidr.substr(0, slash));
  if (!address || slash == std::string::npos) return std::nullopt;
  return Subnet::around(*address, static_cast<unsigned>(std::stoul(cidr.substr(slash + 1))));
}

std::vector<std::string> default_bridge_pool() {
  std::vector<std::string> pool;
  for (int second = 18; second <= 31; ++second) pool.push_back(fmt::format("172.{}.0.0/16", second));
  for (int third = 0; third < 256; third += 16) pool.push_back(fmt::format("192.168.{}.0/20", third));
  return pool;
}

std::vector<Subnet> routed_subnets(const std::set<Route>& routes) {
  constexpr unsigned kShortestPrefix = 8;
  std::vector<Subnet> routed;
  for (const Route& route : routes) {
    if (route.destination.prefix >= kShortestPrefix) routed.push_back(route.destination);
  }
  return routed;
}

std::vector<Subnet> link_subnets(const std::map<std::string, SeenLink>& links) {
  std::vector<Subnet> used;
  for (const auto& [name, link] : links) {
    for (const std::string& address : link.addresses) {
      if (const auto network = network_of(address)) used.push_back(*network);
    }
  }
  return used;
}

Result<Subnet> choose_subnet(const std::vector<std::string>& pool, const std::map<std::string, SeenLink>& links,
                             const std::set<Route>& routes) {
  const auto bridge = links.find(kBridgeLink);
  if (bridge != links.end() && bridge->second.addresses.size() == 1) {
    const auto ours = network_of(*bridge->second.addresses.begin());
    if (ours && ours->prefix >= 8 && ours->prefix <= 30) return *ours;
  }
  const std::vector<Subnet> used = link_subnets(links), routed = routed_subnets(routes);
  for (const bool within_routes : {false, true}) {
    for (const std::string& text : pool) {
      const auto candidate = Subnet::parse(text);
      if (!candidate) return candidate.refusal();
      const auto meets = [&](const Subnet& other) { return candidate->overlaps(other); };
      const auto is_in_the_way = [&](const Subnet& route) {
        return meets(route) && (!within_routes || route.prefix >= candidate->prefix);
      };
      if (std::ranges::none_of(used, meets) && std::ranges::none_of(routed, is_in_the_way)) return *candidate;
    }
  }
  return Refusal{Errc::exhausted, "could not find an available, non-overlapping IPv4 address pool for docker_gwbridge"};
}

}  // namespace skein::mesh
