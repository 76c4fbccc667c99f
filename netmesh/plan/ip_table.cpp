#include "netmesh/plan/ip_table.h"

#include <algorithm>
#include <iterator>

#include "netmesh/plan/rules/expressions.h"
#include "netmesh/plan/rules/node_rules.h"
#include "netmesh/plan/rules/overlay_rules.h"

namespace skein::mesh {
namespace {

RuleSet whole_table(const IpTable& table, Balancer balancer) {
  if (table.task_rules) return sandbox_rules(*table.task_rules, balancer);
  RuleSet rules = table.rules;
  if (table.ingress_ports) add_published_ports(rules, *table.ingress_ports);
  return rules;
}

RuleSet without_equal_ports(const IpTable& table, const IpTable& other) {
  BackendsByPort ports;
  std::ranges::set_difference(*table.ingress_ports, *other.ingress_ports, std::inserter(ports, ports.end()));
  RuleSet rules = table.rules;
  add_published_ports(rules, ports);
  return rules;
}

}  // namespace

bool IpTable::publishes(const PortKey& port) const {
  if (ingress_ports) return ingress_ports->contains(port) && !ingress_ports->at(port).empty();
  const auto published = rules.elements.find("published");
  return published != rules.elements.end() && published->second.contains(nft_json::key_of(port));
}

// A table with another frame is built again, with all its ports.
std::vector<RuleEdit> ip_edits(const IpTable& want, const IpTable& have, Balancer balancer) {
  if (want.has_only_rules() && have.has_only_rules()) return rule_edits(want.rules, have.rules);
  if (want.task_rules && have.task_rules) return sandbox_edits(*want.task_rules, *have.task_rules, balancer);
  if (want.ingress_ports && have.ingress_ports && want.rules.frame == have.rules.frame)
    return rule_edits(without_equal_ports(want, have), without_equal_ports(have, want));
  return rule_edits(whole_table(want, balancer), whole_table(have, balancer));
}

}  // namespace skein::mesh
