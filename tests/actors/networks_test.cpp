// Addresses and networks by way of the whole manager: who gets which address, why not, and when it comes back.
#include <gtest/gtest.h>

#include <caf/send.hpp>
#include <set>
#include <utility>

#include "tests/actors/test_node.h"

namespace skein::test {
namespace {

class NetworksTest : public testing::Test {
 protected:
  NetworksTest() {
    node.found();
    node.read([&](const View& view) { ingress = view.network_named("ingress")->id(); });
  }

  Outcome make_network(const std::string& name, const std::string& subnet = {}) {
    Command command;
    NetworkSpec& spec = *command.mutable_create_network()->mutable_spec();
    spec.set_name(name);
    if (!subnet.empty()) spec.add_ipam()->set_subnet(subnet);
    return node.done(std::move(command));
  }
  std::string create_on(const std::string& name, const std::vector<std::string>& networks, std::uint64_t count = 1) {
    const std::string id = node.create(name, [&](ServiceSpec& spec) {
      replicas(spec, count);
      for (const std::string& network : networks) spec.mutable_task()->add_networks()->set_target(network);
    });
    settle();
    return id;
  }
  void settle() { node.actors.pass(std::chrono::milliseconds{200}); }

  // "network=address ..." of a service's virtual IPs.
  std::string virtual_ips(const std::string& service) {
    std::string text;
    for (const VirtualIp& vip : node.service(service)->endpoint().virtual_ips())
      text += (text.empty() ? "" : " ") + name_of(vip.network_id()) + "=" + vip.addr();
    return text;
  }
  std::string name_of(const std::string& network_id) {
    std::string name;
    node.read([&](const View& view) { name = view.network(network_id)->spec().name(); });
    return name;
  }
  std::set<std::string> addresses(const std::string& service) {
    std::set<std::string> all;
    for (const TaskPtr& task : node.tasks(TASK_RUNNING))
      for (const TaskNetwork& network : task->networks())
        if (task->service_id() == service)
          for (const std::string& address : network.addresses())
            all.insert(name_of(network.network_id()) + "=" + address);
    return all;
  }

  TestNode node;
  std::string ingress;
};

using Texts = std::set<std::string>;

TEST_F(NetworksTest, EachNodeHasAnAddressOnTheIngressNetwork) {
  node.read([&](const View& view) { EXPECT_EQ(view.node(kNodeId)->ingress_address(), "10.255.0.2/16"); });
}

TEST_F(NetworksTest, ANewClusterHasAddressesForAPublishedPortOnMoreThan250Nodes) {
  for (int number = 1; number < 300; ++number) node.join("worker" + std::to_string(number));
  const std::string web = node.create("web", [](ServiceSpec& spec) {
    replicas(spec, 1);
    spec.mutable_endpoint()->add_ports()->set_target_port(80);
  });
  settle();
  Texts all = addresses(web);
  all.insert(virtual_ips(web));
  node.read([&](const View& view) {
    for (const NodePtr& each : view.nodes()) all.insert("ingress=" + each->ingress_address());
  });
  EXPECT_EQ(all.size(), 302U);
  for (const std::string& each : all) EXPECT_TRUE(each.starts_with("ingress=10.255.")) << each;
}

class NewIngressTest : public NetworksTest {
 protected:
  // Two nodes, and room for one beside the gateway.
  NewIngressTest() {
    node.join("a-worker");
    remove_ingress();
    Command create;
    NetworkSpec& spec = *create.mutable_create_network()->mutable_spec();
    spec.set_name("tiny");
    spec.set_ingress(true);
    spec.add_ipam()->set_subnet("172.28.0.0/30");
    ingress = node.done(create).object_id();
    settle();
  }
  void remove_ingress() {
    Command remove;
    remove.mutable_remove_network()->set_network_id(ingress);
    EXPECT_EQ(node.done(remove).code(), 0U);
  }
  void remove_worker() {
    Command leave;
    leave.mutable_remove_node()->set_node_id("a-worker");
    leave.mutable_remove_node()->set_force(true);
    EXPECT_EQ(node.done(leave).code(), 0U);
    node.actors.pass(std::chrono::seconds{15});  // its address has had its rest
  }
  std::string address_of(const std::string& id) {
    std::string address;
    node.read([&](const View& view) { address = view.node(id)->ingress_address(); });
    return address;
  }
};

TEST_F(NewIngressTest, NodesMoveThereAsItHasRoom) {
  EXPECT_EQ(address_of("a-worker"), "172.28.0.2/30");
  EXPECT_EQ(address_of(kNodeId), "10.255.0.2/16") << "of the network before: of no use, and of no harm";
  remove_worker();
  EXPECT_EQ(address_of(kNodeId), "172.28.0.2/30");
}

TEST_F(NewIngressTest, NobodyWaitsForAnAddressOnANetworkThatIsGone) {
  remove_ingress();
  remove_worker();
  EXPECT_EQ(address_of(kNodeId), "10.255.0.2/16");
}

TEST_F(NetworksTest, AServiceHasAVirtualIpAndItsTasksAnAddressOnEachNetwork) {
  ASSERT_EQ(make_network("back").code(), 0U);
  const std::string web = create_on("web", {"back"}, 2);
  EXPECT_EQ(virtual_ips(web), "back=10.0.1.2/24");
  EXPECT_EQ(addresses(web), (Texts{"back=10.0.1.3/24", "back=10.0.1.4/24"}));
  node.read([&](const View& view) {
    EXPECT_EQ(view.service(web)->spec().task().networks(0).target(), view.network_named("back")->id());
  });
}

TEST_F(NetworksTest, VirtualIpsAreOfBothFamiliesWhereTheNetworkIs) {
  Command command;
  command.mutable_create_network()->mutable_spec()->set_name("both");
  command.mutable_create_network()->mutable_spec()->set_ipv6(true);
  ASSERT_EQ(node.done(std::move(command)).code(), 0U);
  const std::string web = create_on("web", {"both"});
  std::string six;
  node.read([&](const View& view) { six = view.network_named("both")->ipam(1).subnet(); });
  ASSERT_TRUE(six.starts_with("fd73:6b65:69") && six.ends_with("::/64")) << six;
  six.resize(six.find('/'));
  EXPECT_EQ(virtual_ips(web), "both=10.0.1.2/24 both=" + six + "2/64");
  EXPECT_EQ(addresses(web), (Texts{"both=10.0.1.3/24", "both=" + six + "3/64"}));
}

TEST_F(NetworksTest, PublishedPortsPutAServiceOnTheIngressNetwork) {
  const std::string web =
      node.create("web", [](ServiceSpec& spec) { spec.mutable_endpoint()->add_ports()->set_target_port(80); });
  settle();
  EXPECT_EQ(virtual_ips(web), "ingress=10.255.0.3/16");
  EXPECT_EQ(addresses(web), Texts{"ingress=10.255.0.4/16"});
  EXPECT_EQ(node.service(web)->endpoint().ports(0).published_port(), 30000U);
}

TEST_F(NetworksTest, RoundRobinByNameSpendsNoVirtualIp) {
  make_network("back");
  const std::string web = node.create("web", [](ServiceSpec& spec) {
    spec.mutable_task()->add_networks()->set_target("back");
    spec.mutable_endpoint()->set_mode(EndpointSpec::DNSRR);
  });
  settle();
  EXPECT_EQ(virtual_ips(web), "");
  EXPECT_EQ(addresses(web), Texts{"back=10.0.1.2/24"});
}

TEST_F(NetworksTest, AFullNetworkIsSaidInTheTaskAndServedWhenRoomComesUp) {
  ASSERT_EQ(make_network("tiny", "10.9.0.0/29").code(), 0U);  // 8 less network, gateway, broadcast, VIP: four tasks
  const std::string web = create_on("web", {"tiny"}, 6);
  EXPECT_EQ(addresses(web).size(), 4U);
  const auto waiting = node.tasks(TASK_PENDING);
  ASSERT_EQ(waiting.size(), 2U);
  EXPECT_EQ(waiting.front()->status().error(), "no available IPv4 addresses on network tiny: its subnet is full");

  node.update(web, [](ServiceSpec& spec) { replicas(spec, 1); });
  node.actors.pass(std::chrono::seconds{15});
  node.update(web, [](ServiceSpec& spec) { replicas(spec, 4); });
  node.actors.pass(std::chrono::seconds{15});
  EXPECT_EQ(addresses(web).size(), 4U) << "what was given back is given again";
}

TEST_F(NetworksTest, AnUpdateMovesAServiceToAnotherNetworkAndBack) {
  make_network("one");
  make_network("two");
  const std::string web = create_on("web", {"one"});
  const std::string first = virtual_ips(web);
  const Outcome moved = node.update(web, [](ServiceSpec& spec) {
    spec.mutable_task()->clear_networks();
    spec.mutable_task()->add_networks()->set_target("two");
  });
  ASSERT_EQ(moved.code(), 0U) << moved.text();
  node.actors.pass(std::chrono::seconds{20});
  EXPECT_EQ(virtual_ips(web), "two=10.0.2.2/24");
  EXPECT_EQ(addresses(web), Texts{"two=10.0.2.3/24"});
}

TEST_F(NetworksTest, ANetworkInUseStaysAndItsUserIsNamed) {
  make_network("back");
  const std::string web = create_on("web", {"back"});
  Command remove;
  node.read(
      [&](const View& view) { remove.mutable_remove_network()->set_network_id(view.network_named("back")->id()); });
  const std::string id = remove.remove_network().network_id();
  EXPECT_EQ(node.done(remove).text(), "network " + id + " is in use by service web");
  node.remove(web);
  settle();
  remove.clear_id();
  EXPECT_EQ(node.done(remove).code(), 0U);
}

TEST_F(NetworksTest, ANewLeaderGivesNoAddressThatIsHeld) {
  make_network("back");
  const std::string web = create_on("web", {"back"}, 3);
  const Texts before = addresses(web);
  node.restart();
  settle();
  node.update(web, [](ServiceSpec& spec) { replicas(spec, 6); });
  settle();
  const Texts after = addresses(web);
  EXPECT_EQ(after.size(), 6U);
  EXPECT_TRUE(std::includes(after.begin(), after.end(), before.begin(), before.end()));
  EXPECT_FALSE(after.contains("back=10.0.1.2/24")) << "that is the virtual IP";
}

// Containers of the node alone, as it names them whenever something has changed.
class AttachedTest : public NetworksTest {
 protected:
  void make_attachable(const std::string& name) {
    Command command;
    command.mutable_create_network()->mutable_spec()->set_name(name);
    command.mutable_create_network()->mutable_spec()->set_attachable(true);
    ASSERT_EQ(node.done(std::move(command)).code(), 0U);
  }
  // "container network" each. -> what was answered to that
  std::vector<wire::AttachAnswer> say(const std::vector<std::pair<std::string, std::string>>& attached) {
    wire::AgentHello hello;
    *hello.mutable_description() = described("host1");
    for (const auto& [container, network] : attached) {
      const bool again = !hello.attached().empty() && hello.attached().rbegin()->id() == container;
      AttachedContainer& one = again ? *hello.mutable_attached()->rbegin() : *hello.add_attached();
      one.set_id(container);
      one.set_name("the " + container);
      one.add_networks()->set_network_id(network);
    }
    node.attach_answers.clear();
    caf::anon_send(node.session, HelloChanged{std::move(hello)});
    settle();
    return node.attach_answers;
  }
  // "container=address ..." as the log has them.
  std::string logged() {
    std::string text;
    node.read([&](const View& view) {
      for (const AttachedContainer& one : view.node(kNodeId)->attached())
        text += (text.empty() ? "" : " ") + one.id() + "=" + one.networks(0).addresses(0);
    });
    return text;
  }
};

TEST_F(AttachedTest, TheAnswerHasAnEntryForEachNetworkThatWasAskedFor) {
  make_attachable("back");
  make_attachable("front");
  const auto answers = say({{"a", "back"}, {"a", "back"}, {"a", "front"}});
  ASSERT_EQ(answers.size(), 1U);
  std::vector<std::string> addresses;
  for (const TaskNetwork& network : answers[0].networks()) addresses.push_back(network.addresses(0));
  EXPECT_EQ(addresses, (std::vector<std::string>{"10.0.1.2/24", "10.0.1.2/24", "10.0.2.2/24"}));
}

TEST_F(AttachedTest, AContainerOfOneNodeHoldsAnAddressWhileItsNodeNamesIt) {
  make_attachable("back");
  const auto answers = say({{"b", "back"}, {"a", "back"}});
  ASSERT_EQ(answers.size(), 2U);
  EXPECT_EQ(answers[0].code(), 0U) << answers[0].text();
  EXPECT_EQ(answers[0].networks(0).addresses(0), "10.0.1.2/24");
  EXPECT_EQ(logged(), "a=10.0.1.3/24 b=10.0.1.2/24");
  say({{"a", "back"}});
  EXPECT_EQ(logged(), "a=10.0.1.3/24");
  node.restart();
  settle();
  EXPECT_EQ(logged(), "") << "its first hello named none";
}

TEST_F(AttachedTest, TheLeaderGivesNoAddressTwice) {
  make_attachable("back");
  say({{"a", "back"}});
  const std::string web = create_on("web", {"back"}, 2);
  EXPECT_EQ(addresses(web), (Texts{"back=10.0.1.4/24", "back=10.0.1.5/24"}));
  EXPECT_EQ(say({{"a", "back"}})[0].networks(0).addresses(0), "10.0.1.2/24") << "asking again changes nothing";
}

TEST_F(AttachedTest, WhatIsNotThereOrNotAttachableIsRefusedInDockersWords) {
  make_network("closed");
  EXPECT_EQ(say({{"a", "nosuch"}})[0].text(), "network nosuch not found");
  EXPECT_EQ(say({{"a", "closed"}})[0].text(),
            "Could not attach to network closed: rpc error: code = PermissionDenied desc = network closed not manually "
            "attachable");
  EXPECT_EQ(say({{"a", "ingress"}})[0].code(), static_cast<std::uint32_t>(Errc::forbidden));
  EXPECT_EQ(logged(), "");
}

TEST_F(AttachedTest, ANetworkWithSuchAContainerStays) {
  make_attachable("back");
  say({{"a", "back"}});
  Command remove;
  node.read(
      [&](const View& view) { remove.mutable_remove_network()->set_network_id(view.network_named("back")->id()); });
  const std::string id = remove.remove_network().network_id();
  EXPECT_EQ(node.done(remove).text(), "network " + id + " is in use by task the a");
  say({});
  remove.clear_id();
  EXPECT_EQ(node.done(remove).code(), 0U);
}

TEST_F(NetworksTest, ANetworkStaysUntilAnUpdateHasReplacedItsLastTask) {
  Command remove;
  remove.mutable_remove_network()->set_network_id(make_network("old").object_id());
  const std::string web = create_on("web", {"old"}, 2);
  node.update(web, [](ServiceSpec& spec) {
    spec.mutable_task()->clear_networks();
    spec.mutable_update()->set_parallelism(1);
    spec.mutable_update()->set_delay_ns(20 * kSecondNs);
  });
  node.actors.pass(std::chrono::seconds{10});
  EXPECT_NE(node.done(remove).text().find("is in use by task"), std::string::npos);
  node.actors.pass(std::chrono::seconds{30});
  EXPECT_EQ(node.done(remove).code(), 0U);
}

TEST_F(NetworksTest, TasksWithoutAnAddressLeaveTheirPlaceToOthers) {
  ASSERT_EQ(make_network("full", "10.9.0.0/30").code(), 0U);
  const auto with_host_port = [&](const std::string& name, std::uint64_t count) {
    std::string id = node.create(name, [&](ServiceSpec& spec) {
      replicas(spec, count);
      PortConfig& port = *spec.mutable_endpoint()->add_ports();
      port.set_publish_mode(PortConfig::HOST);
      port.set_target_port(80);
      port.set_published_port(80);
      if (count > 1) spec.mutable_task()->add_networks()->set_target("full");
    });
    settle();
    return id;
  };
  const std::string holder = with_host_port("holder", 1);
  with_host_port("many", 50);  // so that one of them is tried first
  const std::string other = with_host_port("other", 1);
  node.remove(holder);
  node.actors.pass(std::chrono::seconds{10});
  ASSERT_EQ(node.tasks(TASK_RUNNING).size(), 1U);
  EXPECT_EQ(node.tasks(TASK_RUNNING).front()->service_id(), other);
  const LogIndex settled = node.log.last();
  node.actors.pass(std::chrono::seconds{10});
  EXPECT_EQ(node.log.last(), settled);
}

TEST_F(NetworksTest, AChosenPortKeepsItsNumberWhenAnotherIsPutBeforeIt) {
  const std::string web =
      node.create("web", [](ServiceSpec& spec) { spec.mutable_endpoint()->add_ports()->set_target_port(8080); });
  node.update(web, [](ServiceSpec& spec) {
    spec.mutable_endpoint()->add_ports()->set_target_port(443);
    spec.mutable_endpoint()->mutable_ports()->SwapElements(0, 1);
  });
  const Endpoint endpoint = node.service(web)->endpoint();
  EXPECT_EQ(endpoint.ports(0).published_port(), 30001U);
  EXPECT_EQ(endpoint.ports(1).published_port(), 30000U);
}

}  // namespace
}  // namespace skein::test
