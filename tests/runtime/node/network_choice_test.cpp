// Subnets of the node's own networks, and addresses on them.
#include "runtime/containers/networks/network_choice.h"

#include <gmock/gmock.h>

namespace skein {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr const char* kLocal = "fd12:3456:789a::/48";

Network network(const std::string& subnet = "", const std::string& range = "", bool ipv6 = false) {
  Network out;
  out.mutable_spec()->set_name("n");
  out.mutable_spec()->set_ipv6(ipv6);
  if (subnet.empty()) return out;
  IpamConfig& config = *out.mutable_spec()->add_ipam();
  config.set_subnet(subnet);
  config.set_ip_range(range);
  return out;
}

std::vector<std::string> address(const Network& of, const std::set<std::string>& taken, TaskNetwork attachment = {}) {
  const auto chosen = choose_addresses(of, taken, attachment);
  if (!chosen) return {chosen.refusal().text};
  return {attachment.addresses().begin(), attachment.addresses().end()};
}

TEST(NetworkChoiceTest, TakesTheFirstFreeSubnetOfDockersPool) {
  Network chosen = network();
  ASSERT_TRUE(choose_subnets({{"172.18.0.0/16", "172.19.4.0/24"}, kLocal}, chosen));
  EXPECT_EQ(chosen.ipam(0).subnet(), "172.20.0.0/16");
  EXPECT_EQ(chosen.ipam(0).gateway(), "172.20.0.1");
}

TEST(NetworkChoiceTest, GivesIpv6FromTheNodesOwn) {
  Network chosen = network("10.9.0.0/24", "", true);
  ASSERT_TRUE(choose_subnets({{"fd12:3456:789a::/64"}, kLocal}, chosen));
  EXPECT_EQ(chosen.ipam(1).subnet(), "fd12:3456:789a:1::/64");
  EXPECT_THAT(address(chosen, {}), ElementsAre("10.9.0.2/24", "fd12:3456:789a:1::2/64"));
}

TEST(NetworkChoiceTest, RefusesWhatOverlapsOrDoesNotFit) {
  Network chosen = network("10.9.0.0/24");
  EXPECT_THAT(choose_subnets({{"10.0.0.0/8"}, kLocal}, chosen).refusal().text, HasSubstr("Pool overlaps"));
  chosen.mutable_spec()->mutable_ipam(0)->set_gateway("10.8.0.1");
  EXPECT_THAT(choose_subnets({{}, kLocal}, chosen).refusal().text,
              HasSubstr("no matching subnet for gateway 10.8.0.1"));
  chosen = network("10.9.0.0/33");
  EXPECT_THAT(choose_subnets({{}, kLocal}, chosen).refusal().text, HasSubstr("invalid subnet"));
}

TEST(NetworkChoiceTest, AnEmptyEntryIsLeftOut) {
  Network chosen = network();
  chosen.mutable_spec()->add_ipam();
  ASSERT_TRUE(check_new_subnets(chosen.spec()));
  ASSERT_TRUE(choose_subnets({{}, kLocal}, chosen));
  ASSERT_EQ(chosen.ipam_size(), 1);
  EXPECT_EQ(chosen.ipam(0).subnet(), "172.18.0.0/16");
}

TEST(NetworkChoiceTest, AnAddressWithinTheSubnetMeansTheSubnet) {
  Network chosen = network("10.9.0.7/24");
  ASSERT_TRUE(choose_subnets({{}, kLocal}, chosen));
  EXPECT_EQ(chosen.ipam(0).subnet(), "10.9.0.0/24");
}

TEST(NetworkChoiceTest, GivesTheLowestFreeAddressWithinTheRange) {
  Network chosen = network("10.9.0.0/24", "10.9.0.128/30");
  ASSERT_TRUE(choose_subnets({{}, kLocal}, chosen));
  EXPECT_THAT(address(chosen, {"10.9.0.128"}), ElementsAre("10.9.0.129/24"));
  EXPECT_THAT(address(chosen, {"10.9.0.128", "10.9.0.129", "10.9.0.130", "10.9.0.131"}),
              ElementsAre(HasSubstr("no available addresses")));
}

TEST(NetworkChoiceTest, KeepsAnAddressWhileItIsFree) {
  Network chosen = network("10.9.0.0/24");
  ASSERT_TRUE(choose_subnets({{}, kLocal}, chosen));
  TaskNetwork before;
  before.add_addresses("10.9.0.9/24");
  EXPECT_THAT(address(chosen, {"10.9.0.2"}, before), ElementsAre("10.9.0.9/24"));
  EXPECT_THAT(address(chosen, {"10.9.0.9"}, before), ElementsAre("10.9.0.2/24"));
}

TEST(NetworkChoiceTest, AChosenAddressIsThatOrNone) {
  Network chosen = network("10.9.0.0/24");
  ASSERT_TRUE(choose_subnets({{}, kLocal}, chosen));
  TaskNetwork wish;
  wish.add_chosen("10.9.0.50");
  EXPECT_THAT(address(chosen, {}, wish), ElementsAre("10.9.0.50/24"));
  EXPECT_THAT(address(chosen, {"10.9.0.50"}, wish), ElementsAre("Address already in use"));
  wish.set_chosen(0, "10.9.0.255");
  EXPECT_THAT(address(chosen, {}, wish), ElementsAre("Address already in use"));
  wish.set_chosen(0, "10.8.0.1");
  EXPECT_THAT(address(chosen, {}, wish), ElementsAre(HasSubstr("does not belong to any of this network's subnets")));
}

}  // namespace
}  // namespace skein
