// The edits of the ingress network's table for the ports that differ, compared with those for the whole tables.
#include "netmesh/plan/ip_table.h"

#include <gtest/gtest.h>

#include <random>

#include "netmesh/plan/rules/node_rules.h"
#include "netmesh/plan/rules/overlay_rules.h"

namespace skein::mesh {
namespace {

PortKey random_ingress_port(std::mt19937& random) {
  return {random() % 2 == 0 ? PortConfig::TCP : PortConfig::UDP, static_cast<std::uint16_t>(80 + random() % 4)};
}

IpTable next_ingress_table(const IpTable& before, std::mt19937& random) {
  const auto ports = std::make_shared<BackendsByPort>(*before.ingress_ports);
  for (auto changes = random() % 3; changes > 0; --changes) {
    const PortKey port = random_ingress_port(random);
    std::vector<Backend>& backends = (*ports)[port] = {};
    for (auto left = random() % 3; left > 0; --left)
      backends.push_back({Ipv4{static_cast<std::uint32_t>(1 + random() % 3)}, port.number});
    if (random() % 4 == 0) ports->erase(port);
  }
  RuleSet rules = ingress_rules({Ipv4{random() % 10 == 0 ? 1U : 2U}}, Balancer::nftables);
  if (random() % 10 == 0) separate_entry_nodes(rules, Balancer::nftables);  // another frame
  return {rules, nullptr, ports};
}

IpTable as_listed(const IpTable& table) {
  IpTable listed{table.rules, nullptr, nullptr};
  add_published_ports(listed.rules, *table.ingress_ports);
  return listed;
}

TEST(IpTable, EditsOfChangedPortsEqualThoseOfWholeTables) {
  std::mt19937 random{1};
  IpTable have{{}, nullptr, std::make_shared<BackendsByPort>()};
  for (int step = 0; step < 1000; ++step) {
    const IpTable want = next_ingress_table(have, random);
    const std::vector<RuleEdit> expected = rule_edits(as_listed(want).rules, as_listed(have).rules);
    ASSERT_TRUE(ip_edits(want, have, Balancer::nftables) == expected) << step;
    ASSERT_TRUE(ip_edits(want, as_listed(have), Balancer::nftables) == expected) << step;
    const PortKey port = random_ingress_port(random);
    ASSERT_EQ(want.publishes(port), as_listed(want).publishes(port)) << step;
    have = want;
  }
}

}  // namespace
}  // namespace skein::mesh
