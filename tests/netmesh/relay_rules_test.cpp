#include "netmesh/plan/rules/relay_rules.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace skein::mesh {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

std::vector<std::string> for_ipv6(const std::string& rules) {
  return rules_for_ipv6_clients("-P FORWARD DROP\n-N DOCKER-USER\n" + rules, {"docker0"});
}

TEST(RelayRules, AClientHasNoneOfTheAddresses) {
  EXPECT_THAT(for_ipv6("-A DOCKER-USER ! -s 10.0.0.0/8 -i eth0 -p tcp -m conntrack --ctorigdstport 8080 --ctdir "
                       "ORIGINAL -m comment --comment \"-j ACCEPT for us\" -j DROP\n"),
              ElementsAre("-i eth0 -p tcp -m conntrack --ctorigdstport 8080 -j DROP"));
  EXPECT_THAT(for_ipv6("-A DOCKER-USER -s 10.0.0.0/8 -j RETURN\n-A DOCKER-USER -i wg0 -j ACCEPT\n"
                       "-A DOCKER-USER -j REJECT --reject-with icmp-port-unreachable\n"),
              ElementsAre("-i wg0 -j RETURN", "-j DROP"));
}

TEST(RelayRules, RulesAboutOtherPacketsCloseNothing) {
  for (const char* rule : {"-s 192.0.2.7/32 -j DROP", "-d 169.254.169.254/32 -j DROP", "-o eth0 -j DROP", "-j RETURN",
                           "-m set --match-set bad src -j DROP", "-j LOG", "-p icmp -j DROP",
                           "-p tcp -m connlimit --connlimit-above 20 --connlimit-mask 32 -j DROP",
                           "-p tcp -j f2b\n-A f2b -s 192.0.2.7/32 -j REJECT\n-A f2b -j RETURN"})
    EXPECT_THAT(for_ipv6(std::string{"-A DOCKER-USER "} + rule + "\n"), IsEmpty()) << rule;
}

TEST(RelayRules, ADoubtClosesThePort) {
  EXPECT_THAT(for_ipv6("-A DOCKER-USER -p tcp -m tcp --dport 80 -j ACCEPT\n-A DOCKER-USER -p tcp -m tcp --dport 5432 "
                       "-j DROP\n-A DOCKER-USER -i eth0 -o docker0 -j own\n-A own -j own\n"),
              ElementsAre("-p tcp -j DROP", "-i eth0 -j DROP"));
}

}  // namespace
}  // namespace skein::mesh
