// KernelPlane over a real kernel: what sandboxes can reach, and that the kernel becomes and stays what is wanted.
#include "netmesh/kernel/kernel_plane.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <random>
#include <set>

#include "netmesh/kernel/flows.h"
#include "netmesh/kernel/links.h"
#include "netmesh/kernel/nft.h"
#include "netmesh/kernel/routing.h"
#include "netmesh/kernel/sandboxes.h"
#include "netmesh/kernel/sysctl.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/network_index.h"
#include "tests/netmesh/echo.h"
#include "tests/netmesh/lab.h"

namespace skein::mesh {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

class KernelPlaneTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  }
};

NetworkSeen apply(KernelPlane& plane, const WantedNetwork& wanted) {
  auto seen = plane.apply(wanted);
  CHECK(static_cast<bool>(seen), seen ? "" : seen.refusal().text);
  EXPECT_THAT(seen->problems, IsEmpty());
  return *seen;
}

WantedNetwork three_tasks() {
  WantedNetwork wanted;
  wanted.generation = 7;
  for (int i = 1; i <= 3; ++i) {
    wanted.sandboxes.push_back(sandbox(i));
    wanted.sandboxes.back().ports = {ingress_port(8080, 80), ingress_port(53, 53, PortConfig::UDP)};
  }
  return wanted;
}

TEST_F(KernelPlaneTest, SandboxReachesTheOutsideByTheNodesAddress) {
  in_lab([](Lab& lab) {
    const EchoServer outside{lab, lab.outside(), "outside", 0};
    const EchoServer udp{lab, lab.outside(), "outside", 0, PortConfig::UDP};
    auto plane = lab.open_plane();
    const auto seen = apply(*plane, {1, {sandbox(1)}});
    const auto& netns = seen.sandboxes[0].netns_path;
    EXPECT_EQ(ask_once(lab, netns, kOutsideAddress, outside.port()), "outside 10.9.0.1");
    EXPECT_EQ(ask_once(lab, netns, kOutsideAddress, udp.port(), PortConfig::UDP), "outside 10.9.0.1");
  });
}

TEST_F(KernelPlaneTest, SandboxWithoutEgressHasLoopbackOnly) {
  in_lab([](Lab& lab) {
    WantedNetwork wanted{1, {sandbox(1)}};
    wanted.sandboxes[0].egress = false;
    auto plane = lab.open_plane();
    const auto seen = apply(*plane, wanted);
    EXPECT_EQ(seen.sandboxes[0].address, "");
    const auto& netns = seen.sandboxes[0].netns_path;
    lab.in(netns, [] { EXPECT_EQ(Links::open()->links()->size(), 1U); });
    const EchoServer own{lab, netns, "self", 80};
    EXPECT_EQ(ask_once(lab, netns, "127.0.0.1", 80), "self 127.0.0.1");
  });
}

TEST_F(KernelPlaneTest, SandboxesReachTheGatewayButNotEachOther) {
  in_lab([](Lab& lab) {
    const EchoServer node{lab, "", "node", 0};
    auto plane = lab.open_plane();
    const auto seen = apply(*plane, {1, {sandbox(1), sandbox(2)}});
    const auto& one = seen.sandboxes[0];
    const EchoServer two{lab, seen.sandboxes[1].netns_path, "two", 80};
    EXPECT_EQ(ask_once(lab, one.netns_path, "172.18.0.1", node.port()), "node " + one.address);
    EXPECT_EQ(ask_once(lab, "", seen.sandboxes[1].address, 80), "two 172.18.0.1");
    EchoClient neighbour{lab, one.netns_path, seen.sandboxes[1].address, 80};
    EXPECT_NE(neighbour.error(), 0);
  });
}

TEST_F(KernelPlaneTest, UnpublishedPortsAreOutOfReachFromOutside) {
  in_lab([](Lab& lab) {
    auto plane = lab.open_plane();
    const auto seen = apply(*plane, {1, {sandbox(1)}});
    const EchoServer inside{lab, seen.sandboxes[0].netns_path, "inside", 80};
    lab.in(lab.outside(), [] { ASSERT_TRUE(Routing::open()->add_route({{}, *Ipv4::parse(kNodeAddress), "eth0"})); });
    EchoClient stranger{lab, lab.outside(), seen.sandboxes[0].address, 80};
    EXPECT_NE(stranger.error(), 0);
  });
}

TEST_F(KernelPlaneTest, SysctlsAreSetInsideTheSandboxOnly) {
  in_lab([](Lab& lab) {
    const std::string key = "net.ipv4.ip_unprivileged_port_start";
    WantedNetwork wanted{1, {sandbox(1)}};
    wanted.sandboxes[0].sysctls.emplace_back();
    wanted.sandboxes[0].sysctls[0].set_key(key);
    wanted.sandboxes[0].sysctls[0].set_value("0");
    auto plane = lab.open_plane();
    const auto seen = apply(*plane, wanted);
    lab.in(seen.sandboxes[0].netns_path, [&] { EXPECT_EQ(*read_sysctl(key), "0"); });
    EXPECT_EQ(*read_sysctl(key), "1024");
    wanted.sandboxes[0].sysctls[0].set_key("kernel.hostname");
    EXPECT_THAT(plane->apply(wanted)->problems, testing::ElementsAre(HasSubstr("\"kernel.hostname\"")));
  });
}

TEST_F(KernelPlaneTest, SweepOverARightKernelWritesNothing) {
  in_lab([](Lab& lab) {
    auto plane = lab.open_plane();
    apply(*plane, three_tasks());
    EXPECT_THAT(plane->last_steps(), testing::Not(IsEmpty()));
    apply(*plane, three_tasks());
    EXPECT_THAT(plane->last_steps(), IsEmpty());
  });
}

TEST_F(KernelPlaneTest, RestartFindsEverythingAndWritesNothing) {
  in_lab([](Lab& lab) {
    const auto before = apply(*lab.open_plane(), three_tasks());
    auto plane = lab.open_plane();
    const auto after = apply(*plane, three_tasks());
    EXPECT_THAT(plane->last_steps(), IsEmpty());
    EXPECT_EQ(after.generation, 7U);
    for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(after.sandboxes[i].address, before.sandboxes[i].address);
  });
}

TEST_F(KernelPlaneTest, LostMemoryFileIsMadeAgainFromTheKernel) {
  in_lab([](Lab& lab) {
    WantedNetwork wanted = three_tasks();
    apply(*lab.open_plane(), wanted);
    wanted.sandboxes.erase(wanted.sandboxes.begin());
    const auto before = apply(*lab.open_plane(), wanted);
    std::filesystem::remove(lab.root() + "/data/network.json");
    auto plane = lab.open_plane();
    const auto after = apply(*plane, wanted);
    EXPECT_EQ(plane->last_steps().size(), 1U);
    EXPECT_EQ(after.sandboxes[0].address, before.sandboxes[0].address);
  });
}

TEST_F(KernelPlaneTest, DamagedMemoryFileStopsTheStart) {
  in_lab([](Lab& lab) {
    apply(*lab.open_plane(), three_tasks());
    std::filesystem::resize_file(lab.root() + "/data/network.json", 40);
    const auto plane = KernelPlane::open({lab.root() + "/exec", lab.root() + "/data", {}});
    ASSERT_FALSE(plane);
    EXPECT_THAT(plane.refusal().text, HasSubstr("network.json is damaged"));
  });
}

// Gives eth0 another address of its subnet, with the same default route.
void change_address(Links& links, const std::string& own) {
  const std::string subnet = own.substr(0, own.rfind('.'));
  CHECK(bool{links.remove_address(*links.index_of("eth0"), own + "/16")});
  CHECK(bool{links.add_address(*links.index_of("eth0"), subnet + ".99/16")});
  Route route;
  route.link = "eth0";
  route.gateway = address_in(subnet + ".1");
  CHECK(bool{Routing::open()->add_route(route)});
}

// Each line breaks one thing; the next apply must notice and mend it.
TEST_F(KernelPlaneTest, WhatIsBrokenBehindItsBackIsMended) {
  in_lab([](Lab& lab) {
    auto plane = lab.open_plane();
    const auto seen = apply(*plane, three_tasks());
    const auto right = objects(lab);
    const std::string netns = seen.sandboxes[0].netns_path;
    const std::string leg = task_link_name(task_id(1).str());
    auto links = Links::open();
    auto nft = Nft::open(kIpFamily);
    auto isolation = Nft::open(kBridgeFamily);
    const auto inside = [&](const std::function<void(Links&)>& work) {
      lab.in(netns, [&] {
        auto there = Links::open();
        work(*there);
      });
    };
    const RuleEdit empty_chain{RuleEditKind::fill_chain, "tcp_8080", {}, {}, {}, {}};
    const RuleEdit stray_chain{RuleEditKind::add_chain, "stray", {}, {}, {}, {}};
    const std::map<std::string, std::function<void()>> breakages{
        {"bridge removed", [&] { CHECK(bool{links->remove(kBridgeLink)}); }},
        {"leg removed", [&] { CHECK(bool{links->remove(leg)}); }},
        {"leg removed inside", [&] { inside([](Links& l) { CHECK(bool{l.remove("eth0")}); }); }},
        {"address removed",
         [&] {
           inside([&](Links& l) {
             CHECK(bool{l.remove_address(*l.index_of("eth0"), seen.sandboxes[0].address + "/16")});
           });
         }},
        {"another address", [&] { inside([&](Links& l) { change_address(l, seen.sandboxes[0].address); }); }},
        {"stray address", [&] { CHECK(bool{links->add_address(*links->index_of(kBridgeLink), "10.1.0.1/24")}); }},
        {"wrong MAC", [&] { inside([](Links& l) { CHECK(bool{l.set_mac("eth0", "02:42:00:00:00:09")}); }); }},
        {"namespace removed", [&] { CHECK(bool{Sandboxes{lab.root() + "/exec/netns"}.remove(task_id(1).str())}); }},
        {"forwarding off", [&] { CHECK(bool{write_sysctl("net.ipv4.ip_forward", "0")}); }},
        {"route_localnet off", [&] { CHECK(bool{write_sysctl("net.ipv4.conf.skgwbridge.route_localnet", "0")}); }},
        {"rules removed", [&] { CHECK(bool{nft->drop()}); }},
        {"isolation removed", [&] { CHECK(bool{isolation->drop()}); }},
        {"chain emptied", [&] { CHECK(bool{nft->write({empty_chain})}); }},
        {"stray chain", [&] { CHECK(bool{nft->write({stray_chain})}); }},
        {"stray link", [&] { CHECK(bool{links->make_bridge("sktstray")}); }},
        {"stray file", [&] { CHECK(bool{Sandboxes{lab.root() + "/exec/netns"}.make("stray")}); }},
    };
    for (const auto& [what, breakage] : breakages) {
      breakage();
      apply(*plane, three_tasks());
      EXPECT_THAT(plane->last_steps(), testing::Not(IsEmpty())) << what;
      apply(*plane, three_tasks());
      EXPECT_THAT(plane->last_steps(), IsEmpty()) << what;
      EXPECT_EQ(objects(lab), right) << what;
      const EchoServer server{lab, netns, "one", 80};
      EXPECT_NE(ask_once(lab, "", seen.sandboxes[0].address, 80), "") << what;
    }
  });
}

TEST_F(KernelPlaneTest, ClearRemovesWhatIsOursAndNothingElse) {
  in_lab([](Lab& lab) {
    auto links = Links::open();
    ASSERT_TRUE(links->make_bridge("br0"));
    const auto before = objects(lab);
    auto plane = lab.open_plane();
    apply(*plane, three_tasks());
    EXPECT_NE(objects(lab), before);
    ASSERT_TRUE(plane->clear());
    EXPECT_EQ(objects(lab), before);
    EXPECT_EQ(apply(*plane, three_tasks()).sandboxes.size(), 3U);
    ASSERT_TRUE(plane->clear());
  });
}

TEST_F(KernelPlaneTest, SubnetAvoidsWhatTheNodeAlreadyRoutes) {
  in_lab([](Lab& lab) {
    auto links = Links::open();
    ASSERT_TRUE(links->make_bridge("br0"));
    ASSERT_TRUE(links->add_address(*links->index_of("br0"), "172.18.4.1/24"));
    auto plane = lab.open_plane();
    EXPECT_EQ(plane->bridge()->name, "docker_gwbridge");
    EXPECT_EQ(plane->bridge()->subnet, "172.19.0.0/16");
    EXPECT_EQ(plane->bridge()->gateway, "172.19.0.1");
    apply(*plane, three_tasks());
    ASSERT_TRUE(links->remove("br0"));
    EXPECT_EQ(lab.open_plane()->bridge()->subnet, "172.19.0.0/16");
  });
}

TEST_F(KernelPlaneTest, AddressIsNotGivenOnInTheSweepThatFreesIt) {
  in_lab([](Lab& lab) {
    auto plane = lab.open_plane();
    EXPECT_EQ(apply(*plane, {1, {sandbox(1)}}).sandboxes[0].address, "172.18.0.2");
    EXPECT_EQ(apply(*plane, {2, {sandbox(2)}}).sandboxes[0].address, "172.18.0.3");
    EXPECT_EQ(apply(*plane, {3, {sandbox(2), sandbox(3)}}).sandboxes[1].address, "172.18.0.2");
  });
}

// How long it took is printed, not judged.
TEST_F(KernelPlaneTest, HundredSandboxesAreMadeSweptAndRemoved) {
  in_lab([](Lab& lab) {
    WantedNetwork wanted{1, {}, {}, {}};
    for (int i = 0; i < 100; ++i) {
      wanted.sandboxes.push_back(sandbox(i));
      wanted.sandboxes.back().ports = {ingress_port(8080, 80)};
    }
    auto plane = lab.open_plane();
    const auto timed = [&](const char* what, const WantedNetwork& network) {
      const auto start = std::chrono::steady_clock::now();
      EXPECT_EQ(apply(*plane, network).sandboxes.size(), network.sandboxes.size());
      const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - start;
      fmt::print("{}: {:.2f} ms a sandbox\n", what, took.count() / 100);
    };
    timed("made", wanted);
    timed("swept", wanted);
    timed("removed", {2, {}, {}, {}});
  });
}

}  // namespace
}  // namespace skein::mesh
