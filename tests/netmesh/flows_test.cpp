// Deleting tracked connections, by a filter and by a listing. The guest's kernel has no such filter.
#include "netmesh/kernel/flows.h"

#include <gtest/gtest.h>

#include <deque>

#include "netmesh/kernel/nft.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/rules/overlay_rules.h"
#include "tests/netmesh/echo.h"

namespace skein::mesh {
namespace {

Ipv4 loopback(std::uint32_t host) { return Ipv4{0x7f000000U + host}; }

void lead_vip_to(std::uint32_t host) {
  SandboxRules wanted;
  wanted.vips[loopback(100)] = {{loopback(host), 0}};
  auto nft = Nft::open(kIpFamily);
  ASSERT_TRUE(nft->write(rule_edits(sandbox_rules(wanted, Balancer::nftables), *nft->read())));
}

TEST(FlowsTest, OnlyClientsOfTheChosenTargetsAreTranslatedAgain) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    std::deque<EchoServer> servers;
    std::deque<EchoClient> clients;
    for (std::uint32_t host = 2; host <= 6; ++host) {
      servers.emplace_back(lab, "", std::to_string(host), 80, PortConfig::UDP, loopback(host).text());
      lead_vip_to(host);
      clients.emplace_back(lab, "", loopback(100).text(), 80, PortConfig::UDP).ask();
    }
    const auto servers_without = [&clients](std::set<Ipv4> targets) {
      EXPECT_TRUE(Flows::open()->forget({.tasks = {}, .ports = {}, .targets = std::move(targets)}));
      std::string names;
      for (EchoClient& client : clients) names += client.ask().substr(0, 1);
      return names;
    };
    EXPECT_EQ(servers_without({loopback(9)}), "23456");
    EXPECT_EQ(servers_without({loopback(3)}), "26456");
    EXPECT_EQ(servers_without({loopback(2), loopback(5)}), "66466");
  });
}

}  // namespace
}  // namespace skein::mesh
