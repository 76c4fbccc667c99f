// Overlays, virtual IPs, the routing mesh and names over real kernels: three nodes, packets across VXLAN.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <list>
#include <map>
#include <set>

#include "netmesh/kernel/links.h"
#include "netmesh/kernel/nft.h"
#include "netmesh/plan/names.h"
#include "tests/netmesh/echo.h"
#include "tests/netmesh/swarm_lab.h"

namespace skein::mesh {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class OverlayTest : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  }
  // Three nodes, "blue" and "green", a service "web" of three tasks (11, 12, 13) on blue, one a node, and "cli" (21) on
  // node 1.
  static void in_swarm(const std::function<void(Lab&, SwarmLab&)>& body) {
    in_lab([&](Lab& lab) {
      SwarmLab swarm{lab, 3, GetParam()};
      swarm.add_network(0, "ingress");
      swarm.add_network(1, "blue");
      swarm.add_network(2, "green");
      swarm.add_service("web", {0, 1});
      swarm.publish("web", 8080, 80, PortConfig::TCP);
      swarm.publish("web", 5353, 53, PortConfig::UDP);
      swarm.add_service("cli", {1});
      for (int node = 1; node <= 3; ++node) swarm.add_task(node, 10 + node, "web");
      swarm.add_task(1, 21, "cli");
      swarm.apply();
      body(lab, swarm);
      EXPECT_EQ(swarm.objects_left(), 0U);
    });
  }
};

struct Web {
  Web(Lab& lab, SwarmLab& swarm) {
    for (int number = 11; number <= 13; ++number) {
      const std::string name = "t" + std::to_string(number);
      servers.emplace(number, std::make_unique<EchoServer>(lab, swarm.netns(number), name, 80));
      datagrams.emplace(number, std::make_unique<EchoServer>(lab, swarm.netns(number), name, 53, PortConfig::UDP));
    }
  }
  std::map<int, std::unique_ptr<EchoServer>> servers;
  std::map<int, std::unique_ptr<EchoServer>> datagrams;
};

constexpr char kVip[] = "10.0.1.201";

TEST_P(OverlayTest, TasksReachEachOtherOnSharedNetworksOnly) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    swarm.add_service("other", {2});
    swarm.add_task(2, 31, "other");
    swarm.apply();
    const Web web{lab, swarm};
    EXPECT_EQ(ask_once(lab, swarm.netns(21), swarm.address(11, 1), 80), "t11 10.0.1.21");
    EXPECT_EQ(ask_once(lab, swarm.netns(21), swarm.address(13, 1), 80), "t13 10.0.1.21");
    EXPECT_EQ(ask_once(lab, swarm.netns(21), swarm.address(13, 1), 53, PortConfig::UDP), "t13 10.0.1.21");
    EXPECT_EQ(ask_once(lab, swarm.netns(31), swarm.address(12, 1), 80), "");
  });
}

// All services with published ports are on the ingress network, with nothing else in common.
TEST_P(OverlayTest, IngressNetworkLeadsToPublishedPortsOnly) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    swarm.add_service("other", {0, 2});
    swarm.publish("other", 9090, 90, PortConfig::TCP);
    swarm.add_task(2, 31, "other");
    swarm.apply();
    const Web web{lab, swarm};
    const EchoServer near{lab, swarm.netns(12), "near", 7000};
    const EchoServer far{lab, swarm.netns(13), "far", 7000};
    const EchoServer wrong_protocol{lab, swarm.netns(12), "udp", 80, PortConfig::UDP};
    const std::string from = swarm.netns(31);
    EXPECT_EQ(ask_once(lab, from, swarm.address(12, 0), 7000), "");
    EXPECT_EQ(ask_once(lab, from, swarm.address(13, 0), 7000), "");
    EXPECT_EQ(ask_once(lab, from, swarm.address(12, 0), 80, PortConfig::UDP), "");
    EXPECT_EQ(ask_once(lab, from, swarm.address(12, 0), 80), "t12 10.0.0.31");
    EXPECT_EQ(ask_once(lab, swarm.netns(21), swarm.address(12, 1), 7000), "near 10.0.1.21");  // a network they share
    EXPECT_THAT(ask_once(lab, from, swarm.node_address(2), 8080), testing::StartsWith("t1"));
  });
}

TEST_P(OverlayTest, VirtualIpSpreadsOverAllTasksAndAlsoMeetsTheCaller) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    const Web web{lab, swarm};
    for (const auto& [from, client] : std::map<int, std::string>{{21, "10.0.1.21"}, {12, "10.0.1.12"}}) {
      std::map<std::string, int> answers;
      for (int i = 0; i < 9; ++i) ++answers[ask_once(lab, swarm.netns(from), kVip, 80)];
      EXPECT_EQ(answers,
                (std::map<std::string, int>{{"t11 " + client, 3}, {"t12 " + client, 3}, {"t13 " + client, 3}}));
    }
  });
}

TEST_P(OverlayTest, DrainingTaskKeepsItsConnectionsAndGetsNoNewOnes) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    const Web web{lab, swarm};
    std::vector<std::unique_ptr<EchoClient>> clients;
    std::vector<std::string> answers;
    for (int i = 0; i < 3; ++i) {
      clients.push_back(std::make_unique<EchoClient>(lab, swarm.netns(21), kVip, 80));
      answers.push_back(clients.back()->ask());
      clients.push_back(std::make_unique<EchoClient>(lab, "", swarm.node_address(1), 8080));
      answers.push_back(clients.back()->ask());
    }
    swarm.serve(12, false);
    swarm.apply();
    for (std::size_t i = 0; i < clients.size(); ++i) EXPECT_EQ(clients[i]->ask(), answers[i]);
    for (int i = 0; i < 4; ++i) {
      EXPECT_THAT(ask_once(lab, swarm.netns(21), kVip, 80), testing::Not(testing::StartsWith("t12")));
      EXPECT_THAT(ask_once(lab, "", swarm.node_address(2), 8080), testing::Not(testing::StartsWith("t12")));
    }
    for (const int number : {11, 13}) swarm.serve(number, false);
    swarm.apply();
    EXPECT_EQ((EchoClient{lab, swarm.netns(21), kVip, 80}.error()), ECONNREFUSED);
    EXPECT_EQ((EchoClient{lab, "", swarm.node_address(3), 8080}.error()), ECONNREFUSED);
  });
}

TEST_P(OverlayTest, PublishedPortsAnswerOnEveryNodeAndKeepTheClientsAddress) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    const Web web{lab, swarm};
    for (int node = 1; node <= 3; ++node) {
      std::set<std::string> answers;
      for (int i = 0; i < 3; ++i) answers.insert(ask_once(lab, "", swarm.node_address(node), 8080));
      EXPECT_THAT(answers, ElementsAre("t11 10.9.1.100", "t12 10.9.1.100", "t13 10.9.1.100")) << "node " << node;
      std::set<std::string> datagrams;
      for (int i = 0; i < 3; ++i) datagrams.insert(ask_once(lab, "", swarm.node_address(node), 5353, PortConfig::UDP));
      EXPECT_THAT(datagrams, ElementsAre("t11 10.9.1.100", "t12 10.9.1.100", "t13 10.9.1.100")) << "node " << node;
      std::set<std::string> own;
      for (int i = 0; i < 3; ++i) own.insert(ask_once(lab, swarm.node_netns(node), "127.0.0.1", 8080).substr(0, 3));
      EXPECT_THAT(own, ElementsAre("t11", "t12", "t13")) << "node " << node;
    }
  });
}

// A load balancer uses the same port for connections to different nodes, and all loopback clients have one address.
TEST_P(OverlayTest, EqualClientPortsAtDifferentNodesDoNotCollide) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    for (const int number : {12, 13}) swarm.remove_task(number);
    swarm.apply();
    const EchoServer tcp{lab, swarm.netns(11), "t11", 80};
    const EchoServer udp{lab, swarm.netns(11), "t11", 53, PortConfig::UDP};
    for (const auto& [protocol, port] : {std::pair{PortConfig::TCP, 8080}, std::pair{PortConfig::UDP, 5353}})
      for (int first = 0; first < 3; ++first) {
        std::list<EchoClient> clients;
        for (int n = first; n < first + 3; ++n) {
          clients.emplace_back(lab, "", swarm.node_address(n % 3 + 1), port, protocol, 20000 + first);
          for (EchoClient& client : clients)
            ASSERT_EQ(client.ask(), "t11 10.9.1.100") << port << " " << first << " " << n;
        }
      }
  });
}

TEST_P(OverlayTest, DatagramsDoNotFollowAnAddressToAnotherService) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    Web web{lab, swarm};
    for (const int number : {11, 13}) swarm.serve(number, false);
    swarm.apply();
    EchoClient client{lab, swarm.netns(21), kVip, 53, PortConfig::UDP};
    ASSERT_EQ(client.ask(), "t12 10.0.1.21");
    web.servers.erase(12);
    web.datagrams.erase(12);
    swarm.remove_task(12);
    swarm.add_task(2, 12 + kNextLife, "cli");
    swarm.serve(13, true);
    swarm.apply();
    const EchoServer other{lab, swarm.netns(12 + kNextLife), "other", 53, PortConfig::UDP};
    EXPECT_EQ(client.ask(), "t13 10.0.1.21");
  });
}

TEST_P(OverlayTest, TasksOfARemovedNetworkGetNoNewWayOut) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    Network& closed = swarm.add_network(3, "closed");
    closed.mutable_spec()->set_internal(true);
    swarm.add_service("db", {3});
    swarm.add_task(1, 31, "db");
    swarm.apply();
    swarm.forget_network("closed");
    swarm.forget_network("blue");
    swarm.problems(1);
    const EchoServer outside{lab, "", "outside", 80};
    EXPECT_EQ(ask_once(lab, swarm.netns(21), kClientAddress, 80), "outside 10.9.1.1");
    int error = EINPROGRESS;  // until the kernel has deleted the overlay's namespace, and with it the task's link
    for (int tries = 0; tries < 20 && error == EINPROGRESS; ++tries)
      error = EchoClient{lab, swarm.netns(21), "10.0.1.12", 80}.error();
    EXPECT_EQ(error, ECONNREFUSED);
    EXPECT_EQ((EchoClient{lab, swarm.netns(31), kClientAddress, 80}.error()), ENETUNREACH);
  });
}

// While a service is updated, what is behind its published port differs from task to task.
TEST_P(OverlayTest, EachTaskAnswersWithThePortItWasBornWith) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    for (const int number : {11, 12}) swarm.born_with(number, ingress_port(8080, 81));
    swarm.apply();
    const EchoServer old_near{lab, swarm.netns(11), "t11", 81};
    const EchoServer old_far{lab, swarm.netns(12), "t12", 81};
    const EchoServer fresh{lab, swarm.netns(13), "t13", 80};
    for (int node = 1; node <= 3; ++node) {
      std::set<std::string> answers;
      for (int i = 0; i < 3; ++i) answers.insert(ask_once(lab, "", swarm.node_address(node), 8080));
      EXPECT_THAT(answers, ElementsAre("t11 10.9.1.100", "t12 10.9.1.100", "t13 10.9.1.100")) << "node " << node;
    }
  });
}

TEST_P(OverlayTest, DatagramsOfADeadTaskGoToALivingOneAtOnce) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    Web web{lab, swarm};
    EchoClient inside{lab, swarm.netns(21), kVip, 53, PortConfig::UDP};
    EchoClient outside{lab, "", swarm.node_address(1), 5353, PortConfig::UDP};
    ASSERT_NE(inside.ask(), "");
    ASSERT_NE(outside.ask(), "");
    for (const int number : {11, 12}) {
      web.servers.erase(number);
      web.datagrams.erase(number);
      swarm.remove_task(number);
    }
    swarm.apply();
    EXPECT_EQ(inside.ask(), "t13 10.0.1.21");
    EXPECT_EQ(outside.ask(), "t13 10.9.1.100");
  });
}

TEST_P(OverlayTest, DatagramsReachTheNextTaskAfterATimeWithoutAny) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    EchoClient inside{lab, swarm.netns(21), kVip, 53, PortConfig::UDP};
    EchoClient outside{lab, "", swarm.node_address(1), 5353, PortConfig::UDP};
    {
      const Web web{lab, swarm};
      ASSERT_NE(inside.ask(), "");
      ASSERT_NE(outside.ask(), "");
    }
    for (const int number : {11, 12, 13}) swarm.remove_task(number);
    swarm.apply();
    for (EchoClient* client : {&inside, &outside}) EXPECT_EQ(client->ask(), "");
    swarm.add_task(2, 14, "web");
    swarm.apply();
    const EchoServer next{lab, swarm.netns(14), "t14", 53, PortConfig::UDP};
    for (EchoClient* client : {&inside, &outside}) client->ask();  // may report the earlier refusal
    EXPECT_EQ(inside.ask(), "t14 10.0.1.21");
    EXPECT_EQ(outside.ask(), "t14 10.9.1.100");
  });
}

TEST_P(OverlayTest, ALateAnswerDoesNotKeepAClientFromThePortsNextOwner) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    constexpr std::uint16_t kClientPort = 4000;
    for (const int number : {12, 13}) swarm.serve(number, false);
    swarm.apply();
    EchoClient client{lab, "", swarm.node_address(1), 5353, PortConfig::UDP, kClientPort};
    {
      const Web web{lab, swarm};
      ASSERT_EQ(client.ask(), "t11 10.9.1.100");
    }
    swarm.unpublish(5353);
    swarm.apply();
    ASSERT_TRUE((EchoClient{lab, swarm.netns(11), kClientAddress, kClientPort, PortConfig::UDP, 53}.send()));
    const EchoServer program{lab, swarm.node_netns(1), "program", 5353, PortConfig::UDP};
    for (int i = 0; i < 2; ++i) EXPECT_EQ(client.ask(), "program 10.9.1.100");
  });
}

TEST_P(OverlayTest, NamesAreAnsweredInsideAndForwardedOutside) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    swarm.add_service("rr", {1}, false);
    swarm.add_task(2, 41, "rr");
    swarm.add_task(3, 42, "rr");
    swarm.add_service("other", {2});
    swarm.add_task(2, 31, "other");
    swarm.apply();
    const std::string from = swarm.netns(21);
    EXPECT_THAT(look_up(lab, from, "web"), ElementsAre(kVip));
    EXPECT_THAT(look_up(lab, from, "WEB-alias.blue"), ElementsAre(kVip));
    EXPECT_THAT(look_up(lab, from, "tasks.web"), ElementsAre("10.0.1.11", "10.0.1.12", "10.0.1.13"));
    EXPECT_THAT(look_up(lab, from, "tasks.web", true), ElementsAre("10.0.1.11", "10.0.1.12", "10.0.1.13"));
    EXPECT_THAT(look_up(lab, from, "rr"), ElementsAre("10.0.1.41", "10.0.1.42"));
    EXPECT_THAT(look_up(lab, from, "host12"), ElementsAre("10.0.1.12"));
    EXPECT_THAT(look_up(lab, from, swarm.task(13).name()), ElementsAre("10.0.1.13"));
    EXPECT_THAT(look_up(lab, from, "12.1.0.10.in-addr.arpa", false, true),
                ElementsAre(swarm.task(12).name() + ".blue."));
    // Unknown here: there is no resolver, then there is one (which knows the names of another network).
    EXPECT_THAT(look_up(lab, from, "other"), ElementsAre("SERVFAIL"));
    swarm.restart(1);
    swarm.apply();
    EXPECT_THAT(look_up(lab, from, "web"), ElementsAre(kVip));
  });
}

TEST_P(OverlayTest, TasksAndVirtualIpsHaveIpv6WhereTheNetworkHas) {
  if (!std::filesystem::exists("/proc/net/if_inet6")) GTEST_SKIP() << "skipped: this kernel has no IPv6";
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    swarm.add_network_with_ipv6(6, "six");
    swarm.add_service("app", {6});
    const MeshService db = swarm.add_service("db", {6});
    swarm.add_task(1, 61, "db");
    swarm.add_task(2, 62, "db");
    swarm.add_task(1, 63, "app");
    swarm.apply();
    swarm.apply();
    for (int node = 1; node <= 3; ++node) EXPECT_THAT(swarm.last_steps(node), IsEmpty());
    const EchoServer near{lab, swarm.netns(61), "t61", 80, PortConfig::TCP, "::"};
    const EchoServer far{lab, swarm.netns(62), "t62", 80, PortConfig::TCP, "::"};
    const std::string from = swarm.netns(63);
    EXPECT_EQ(ask_once(lab, from, "fd00:0:0:6::61", 80), "t61 fd00:0:0:6::63");
    EXPECT_EQ(ask_once(lab, from, "fd00:0:0:6::62", 80), "t62 fd00:0:0:6::63");
    EXPECT_THAT(look_up(lab, from, "tasks.db", false, false, true), ElementsAre("fd00:0:0:6::61", "fd00:0:0:6::62"));
    EXPECT_THAT(
        look_up(lab, from, "1.6.0.0.0.0.0.0.0.0.0.0.0.0.0.0.6.0.0.0.0.0.0.0.0.0.0.0.0.0.D.F.ip6.arpa", false, true),
        ElementsAre(swarm.task(61).name() + ".six."));
    EXPECT_THAT(look_up(lab, from, "db", false, false, true), IsEmpty()) << "a server may listen on IPv4 alone";
    EXPECT_THAT(look_up(lab, from, "db"), testing::SizeIs(1));
    const std::string vip = db.virtual_ips(1).addr().substr(0, db.virtual_ips(1).addr().find('/'));
    std::set<std::string> answers;
    for (int i = 0; i < 2; ++i) answers.insert(ask_once(lab, from, vip, 80));
    EXPECT_THAT(answers, ElementsAre("t61 fd00:0:0:6::63", "t62 fd00:0:0:6::63"));
    for (const int number : {61, 62}) swarm.serve(number, false);
    swarm.apply();
    EXPECT_EQ((EchoClient{lab, from, vip, 80}.error()), ECONNREFUSED);
  });
}

TEST_P(OverlayTest, NothingOfIpv6PassesOnTheIngressNetwork) {
  if (!std::filesystem::exists("/proc/net/if_inet6")) GTEST_SKIP() << "skipped: this kernel has no IPv6";
  in_lab([](Lab& lab) {
    SwarmLab swarm{lab, 2, GetParam()};
    swarm.add_network_with_ipv6(0, "ingress");
    for (const char* service : {"web", "other"}) swarm.add_service(service, {0});
    swarm.publish("web", 8080, 80, PortConfig::TCP);
    swarm.publish("other", 9090, 90, PortConfig::TCP);
    swarm.add_task(1, 11, "web");
    swarm.add_task(2, 12, "web");
    swarm.add_task(1, 21, "other");
    swarm.apply();
    const EchoServer near{lab, swarm.netns(11), "web", 80, PortConfig::TCP, "::"};
    const EchoServer far{lab, swarm.netns(12), "web", 80, PortConfig::TCP, "::"};
    for (const char* address : {"fd00::11", "fd00::12"}) EXPECT_EQ(ask_once(lab, swarm.netns(21), address, 80), "");
    for (int i = 0; i < 2; ++i) EXPECT_EQ(ask_once(lab, "", swarm.node_address(1), 8080), "web ::ffff:10.9.1.100");
  });
}

TEST_P(OverlayTest, SweepWritesNothingAndMendsWhatIsBroken) {
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    const Web web{lab, swarm};
    swarm.apply();
    for (int node = 1; node <= 3; ++node) EXPECT_THAT(swarm.last_steps(node), IsEmpty());
    swarm.restart(2);
    swarm.apply();
    EXPECT_THAT(swarm.last_steps(2), IsEmpty());
    const std::string netns = swarm.node_netns(2);
    const std::string folder = lab.root() + "/node2/exec/netns/";
    const std::string overlay = folder + overlay_space(swarm.task(12).networks(1).network_id());
    const std::string ingress = folder + overlay_space(swarm.task(12).networks(0).network_id());
    const std::vector<std::pair<std::string, std::function<void()>>> breakages{
        {overlay, [] { EXPECT_TRUE(Links::open()->remove(kOverlayVxlan)); }},
        {overlay, [] { EXPECT_TRUE(Links::open()->remove(kOverlayBridge)); }},
        {overlay, [] { EXPECT_TRUE(Links::open()->remove(task_link_name(task_id(12).str()))); }},
        {ingress, [] { EXPECT_TRUE(Links::open()->remove(kOverlayBridge)); }},
        {ingress, [] { EXPECT_TRUE(Links::open()->remove(kIngressLink)); }},
        {ingress, [] { EXPECT_TRUE(Nft::open(kIpFamily)->drop()); }},
        {ingress, [] { EXPECT_TRUE(Nft::open(kBridgeFamily)->drop()); }},
        {swarm.netns(12), [] { EXPECT_TRUE(Nft::open(kIpFamily)->drop()); }},
        {swarm.netns(12), [] { EXPECT_TRUE(Links::open()->remove("eth1")); }},
    };
    int count = 0;
    for (const auto& [where, breakage] : breakages) {
      SCOPED_TRACE(++count);
      lab.in(where, breakage);
      swarm.apply();
      EXPECT_THAT(swarm.last_steps(2), testing::Not(IsEmpty()));
      swarm.apply();
      EXPECT_THAT(swarm.last_steps(2), IsEmpty());
      EXPECT_EQ(ask_once(lab, swarm.netns(21), swarm.address(12, 1), 80), "t12 10.0.1.21");
      EXPECT_EQ(ask_once(lab, swarm.netns(12), swarm.address(13, 1), 80), "t13 10.0.1.12");
      std::set<std::string> answers;
      for (int i = 0; i < 3; ++i) answers.insert(ask_once(lab, "", swarm.node_address(2), 8080).substr(0, 3));
      EXPECT_THAT(answers, ElementsAre("t11", "t12", "t13"));
    }
  });
}

INSTANTIATE_TEST_SUITE_P(By, OverlayTest, testing::ValuesIn(balancers()),
                         [](const auto& balancer) { return balancer.param; });

}  // namespace
}  // namespace skein::mesh
