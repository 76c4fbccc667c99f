// The rules of ip6tables that make DOCKER-USER hold for IPv6 clients of published ports. Pure.
//
// Such clients connect to the relay, so no packet of theirs is forwarded. New connections to relayed ports pass
//   DOCKER-USER of ip6tables, in which ACCEPT admits them, and then
//   SKEIN-RELAY, which has the rules of the IPv4 chain as they apply to a client that has none of their addresses.
// Where a rule cannot be judged before the relay, the doubt closes the port.
#pragma once
#include <string>
#include <vector>

#include "netmesh/plan/rules/node_rules.h"

namespace skein::mesh {

// From the output of `iptables -S`, without "-A <chain> ". Empty: nothing is dropped.
std::vector<std::string> rules_for_ipv6_clients(const std::string& listing, const std::vector<std::string>& bridges);

// Input for `ip6tables-restore --noflush`, from the output of `ip6tables -S`. Empty: nothing to do.
std::string relay_edits(const std::string& listing, const std::vector<std::string>& rules, const BackendsByPort& ports);
std::string relay_removal(const std::string& listing);
bool has_relay_rules(const std::string& listing);

}  // namespace skein::mesh
