// Where Skein's jumps go among the rules of others. tests/integration/node/firewall_test.py runs the real iptables.
#include "netmesh/plan/rules/iptables_edits.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace skein::mesh {
namespace {

// A table with Skein's chains, in which FORWARD has these rules after the jump to DOCKER-USER.
std::string listing_with(const std::vector<std::string>& rules) {
  std::string listing = "-P FORWARD DROP\n-N DOCKER-USER\n-N SKEIN-FORWARD\n-A FORWARD -j DOCKER-USER\n";
  for (const std::string& rule : rules) listing += "-A FORWARD " + rule + "\n";
  return listing +
         "-A SKEIN-FORWARD -i skein-+ -j ACCEPT\n"
         "-A SKEIN-FORWARD -o skein-+ -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT\n";
}

TEST(IptablesEdits, ARightTableNeedsNone) {
  EXPECT_EQ(filter_edits(listing_with({"-s 10.0.0.1/32 -j DROP", "-j SKEIN-FORWARD"}), {}), "");
  EXPECT_EQ(
      filter_edits(listing_with({"-j SKEIN-FORWARD", "-j LOG", R"(-m comment --comment "the rest" -j DROP)"}), {}), "");
}

TEST(IptablesEdits, TheJumpMovesBehindRulesThatOthersHaveAppended) {
  EXPECT_EQ(filter_edits(listing_with({"-j SKEIN-FORWARD", "-s 10.0.0.1/32 -j DROP"}), {}),
            "*filter\n-D FORWARD -j SKEIN-FORWARD\n-A FORWARD -j SKEIN-FORWARD\nCOMMIT\n");
}

TEST(IptablesEdits, TheJumpComesAfterTheRulesOfUfwAndBeforeItsPolicy) {
  const std::string ufw = listing_with({"-j ufw-before-forward", "-j ufw-after-forward", "-j ufw-after-logging-forward",
                                        "-j ufw-reject-forward", "-j ufw-track-forward"});
  EXPECT_EQ(filter_edits(ufw, {}), "*filter\n-I FORWARD 4 -j SKEIN-FORWARD\nCOMMIT\n");
}

TEST(IptablesEdits, ANameThatWouldMatchOtherLinksIsLeftOut) {
  EXPECT_EQ(filter_edits(listing_with({"-j SKEIN-FORWARD"}), {{"eth+"}}), "");
}

TEST(IptablesEdits, RemovalKeepsTheAdministratorsRules) {
  const std::string listing = listing_with({"-j SKEIN-FORWARD"});
  EXPECT_THAT(filter_removal(listing), testing::HasSubstr("-X DOCKER-USER"));
  EXPECT_EQ(filter_removal(listing + "-A DOCKER-USER -i eth0 -j DROP\n"),
            "*filter\n-D FORWARD -j SKEIN-FORWARD\n-F SKEIN-FORWARD\n-X SKEIN-FORWARD\nCOMMIT\n");
}

}  // namespace
}  // namespace skein::mesh
