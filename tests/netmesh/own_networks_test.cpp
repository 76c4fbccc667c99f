// Networks of one node over a real kernel: bridges of its own, macvlan and ipvlan.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <vector>

#include "events/base/files.h"
#include "netmesh/kernel/kernel_plane.h"
#include "netmesh/kernel/links.h"
#include "tests/netmesh/echo.h"
#include "tests/netmesh/lab.h"

namespace skein::mesh {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr char kUplink[] = "uplink";  // the lab's wire, on the node's side

Network network(const std::string& id, const std::string& driver, const std::string& subnet,
                const std::string& gateway) {
  Network out;
  out.set_id(id);
  out.mutable_spec()->set_name(id);
  out.mutable_spec()->set_driver(driver);
  IpamConfig& config = *out.add_ipam();
  config.set_subnet(subnet);
  config.set_gateway(gateway);
  return out;
}

Network on_uplink(const std::string& driver) {
  Network out = network(std::string(64, 'a'), driver, "10.9.0.0/24", kOutsideAddress);
  Label& parent = *out.mutable_spec()->add_driver_options();
  parent.set_key("parent");
  parent.set_value(kUplink);
  return out;
}

WantedSandbox on(int number, const Network& network, const std::string& address) {
  WantedSandbox out = sandbox(number);
  TaskNetwork& place = out.networks.emplace_back();
  place.set_network_id(network.id());
  place.add_addresses(address);
  return out;
}

class OwnNetworksTest : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  }
};

NetworkSeen applied(KernelPlane& plane, const WantedNetwork& wanted) {
  auto seen = plane.apply(wanted);
  CHECK(static_cast<bool>(seen), seen ? "" : seen.refusal().text);
  return *seen;
}

TEST_F(OwnNetworksTest, ABridgeJoinsItsOwnAndNobodyElse) {
  in_lab([](Lab& lab) {
    const Network left = network(std::string(64, 'b'), "bridge", "172.30.0.0/24", "172.30.0.1");
    const Network right = network(std::string(64, 'c'), "bridge", "172.31.0.0/24", "172.31.0.1");
    WantedNetwork wanted{1,
                         {on(1, left, "172.30.0.2/24"), on(2, left, "172.30.0.3/24"), on(3, right, "172.31.0.2/24")}};
    wanted.own = {left, right};
    auto plane = lab.open_plane();
    const NetworkSeen seen = applied(*plane, wanted);
    EXPECT_THAT(seen.problems, IsEmpty());
    const EchoServer second{lab, seen.sandboxes[1].netns_path, "second", 80};
    EXPECT_EQ(ask_once(lab, seen.sandboxes[0].netns_path, "172.30.0.3", 80), "second 172.30.0.2");
    const EchoClient stranger{lab, seen.sandboxes[2].netns_path, "172.30.0.3", 80};
    EXPECT_NE(stranger.error(), 0);
    applied(*plane, wanted);
    EXPECT_THAT(plane->last_steps(), IsEmpty());
  });
}

TEST_F(OwnNetworksTest, ABridgeHasTheGatewayOfTheFirstIpv6Subnet) {
  in_lab([](Lab& lab) {
    Network both = network(std::string(64, 'b'), "bridge", "172.30.0.0/24", "172.30.0.1");
    both.MergeFrom(network(both.id(), "bridge", "fd30:1::/64", "fd30:1::1"));
    both.MergeFrom(network(both.id(), "bridge", "fd30:2::/64", "fd30:2::1"));
    WantedNetwork wanted{1, {on(1, both, "172.30.0.2/24")}};
    wanted.sandboxes[0].networks[0].add_addresses("fd30:1::2/64");
    wanted.own = {both};
    auto plane = lab.open_plane();
    const NetworkSeen seen = applied(*plane, wanted);
    const EchoServer server{lab, "", "node", 80, PortConfig::TCP, "::"};
    EXPECT_EQ(ask_once(lab, seen.sandboxes[0].netns_path, "fd30:1::1", 80), "node fd30:1::2");
  });
}

Label setting(const std::string& key, const std::string& value) {
  Label out;
  out.set_key(key);
  out.set_value(value);
  return out;
}

std::string text_in(Lab& lab, const std::string& netns, const std::string& file) {
  std::string text;
  lab.in(netns, [&] { text = read_text(file); });
  return text;
}

TEST_F(OwnNetworksTest, InterfacesAreAsTheirUserHasChosen) {
  in_lab([](Lab& lab) {
    const Network left = network(std::string(64, 'b'), "bridge", "172.30.0.0/24", "172.30.0.1");
    const Network right = network(std::string(64, 'c'), "bridge", "172.31.0.0/24", "172.31.0.1");
    WantedNetwork wanted{1, {on(1, left, "172.30.0.2/24"), on(2, left, "172.30.0.3/24")}};
    wanted.own = {left, right};
    WantedSandbox& chosen = wanted.sandboxes[0];
    chosen.networks.push_back(on(1, right, "172.31.0.2/24").networks[0]);
    chosen.interfaces[left.id()] = {
        "lan0", {setting("net.ipv4.conf.IFNAME.log_martians", "1")}, {"169.254.9.9/16", "fe80::9/64"}, 0};
    chosen.interfaces[right.id()].gateway_priority = 1;
    auto plane = lab.open_plane();
    const NetworkSeen seen = applied(*plane, wanted);
    EXPECT_THAT(seen.problems, IsEmpty());
    const std::string& netns = seen.sandboxes[0].netns_path;
    EXPECT_EQ(text_in(lab, netns, "/proc/sys/net/ipv4/conf/lan0/log_martians"), "1\n");
    EXPECT_THAT(text_in(lab, netns, "/proc/thread-self/net/route"), HasSubstr("eth0\t00000000\t01001FAC"))
        << "172.31.0.1";
    const EchoServer server{lab, netns, "chosen", 80};
    lab.in(seen.sandboxes[1].netns_path, [] { ASSERT_EQ(std::system("ip addr add 169.254.9.8/16 dev eth0"), 0); });
    EXPECT_EQ(ask_once(lab, seen.sandboxes[1].netns_path, "169.254.9.9", 80), "chosen 169.254.9.8");
    wanted.sandboxes.pop_back();
    applied(*plane, wanted);
    applied(*plane, wanted);
    EXPECT_THAT(plane->last_steps(), IsEmpty());
  });
}

TEST_F(OwnNetworksTest, ATaskKeepsAnAddressAndADefaultRouteOfItsOwn) {
  in_lab([](Lab& lab) {
    WantedNetwork wanted{1, {WantedSandbox{}}};
    wanted.sandboxes[0].task = TaskId{"a1"};
    const SandboxSeen seen = applied(*lab.open_plane(), wanted).sandboxes.at(0);
    lab.in(seen.netns_path, [] {
      ASSERT_EQ(std::system("ip addr add 192.0.2.9/24 dev eth0 && ip route replace default via 192.0.2.1"), 0);
    });
    auto plane = lab.open_plane();
    applied(*plane, wanted);
    EXPECT_THAT(plane->last_steps(), IsEmpty());
  });
}

TEST_F(OwnNetworksTest, ATaskWhoseInterfaceCannotBeSetUpIsRefused) {
  in_lab([](Lab& lab) {
    const Network left = network(std::string(64, 'b'), "bridge", "172.30.0.0/24", "172.30.0.1");
    WantedNetwork wanted{1, {on(1, left, "172.30.0.2/24")}};
    wanted.own = {left};
    wanted.sandboxes[0].interfaces[left.id()].sysctls = {setting("net.ipv4.conf.IFNAME.nonsense", "1")};
    const NetworkSeen seen = applied(*lab.open_plane(), wanted);
    ASSERT_EQ(seen.sandboxes.size(), 1U);
    EXPECT_THAT(seen.sandboxes[0].refused, HasSubstr("net.ipv4.conf.eth0.nonsense"));
  });
}

TEST_P(OwnNetworksTest, AContainerIsOnTheNodesOwnWire) {
  in_lab([](Lab& lab) {
    WantedNetwork wanted;
    wanted.own = {on_uplink(GetParam())};
    wanted.sandboxes = {on(1, wanted.own[0], "10.9.0.7/24")};
    auto plane = lab.open_plane();
    const NetworkSeen seen = applied(*plane, wanted);
    ASSERT_EQ(seen.sandboxes.size(), 1U);
    EXPECT_THAT(seen.problems, IsEmpty());
    const EchoServer outside{lab, lab.outside(), "outside", 80};
    EXPECT_EQ(ask_once(lab, seen.sandboxes[0].netns_path, kOutsideAddress, 80), "outside 10.9.0.7");
    applied(*plane, wanted);
    EXPECT_THAT(plane->last_steps(), IsEmpty());
  });
}

// The guest's kernel has both (tests/guest).
std::vector<std::string> kinds() {
  if (std::getenv("SKEIN_TEST_IPVS") == nullptr) return {"macvlan"};
  return {"macvlan", "ipvlan"};
}
INSTANTIATE_TEST_SUITE_P(Kinds, OwnNetworksTest, testing::ValuesIn(kinds()),
                         [](const auto& kind) { return kind.param; });

TEST_F(OwnNetworksTest, ATaskWhoseInterfaceCannotBeMadeIsRefused) {
  in_lab([](Lab& lab) {
    WantedNetwork wanted;
    wanted.own = {on_uplink("macvlan")};
    wanted.own[0].mutable_spec()->mutable_driver_options(0)->set_value("gone0");
    wanted.sandboxes = {on(1, wanted.own[0], "10.9.0.7/24")};
    const NetworkSeen seen = applied(*lab.open_plane(), wanted);
    ASSERT_EQ(seen.sandboxes.size(), 1U);
    EXPECT_EQ(seen.sandboxes[0].refused, "create macvlan eth0: no interface gone0");
  });
}

}  // namespace
}  // namespace skein::mesh
