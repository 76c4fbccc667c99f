// /etc/hosts and the host name: what a container calls itself, and what it calls its node.
#include <gmock/gmock.h>
#include <future>

#include "tests/runtime/containers/fixture.h"

namespace skein {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;

class HostsTest : public ExecutorTest {
 protected:
  static void add_network(AssignedTask& task, const std::string& id, const std::vector<std::string>& addresses) {
    TaskNetwork& network = *task.add_networks();
    network.set_network_id(id);
    for (const std::string& address : addresses) network.add_addresses(address);
  }
  static void publish(AssignedTask& task) { task.mutable_endpoint()->mutable_spec()->add_ports()->set_target_port(80); }
  std::string hosts_of(AssignedTask task, const std::string& bridge_address) {
    task.mutable_spec()->mutable_container()->set_hostname("box");
    PrepareRequest request;
    request.task = std::make_shared<AssignedTask>(std::move(task));
    request.address = bridge_address;
    const auto made = prepare_request(request);
    EXPECT_TRUE(made) << made.refusal().text;
    return read_text(root_ / "data/containers" / made->container_id / "hosts");
  }
};

TEST_F(HostsTest, ItsOwnNameIsWhereOthersReachIt) {
  auto task = script_task("true");
  add_network(task, "a", {"10.0.1.5/24", "fd00::5/64"});
  add_network(task, "b", {"10.0.2.7/24"});
  EXPECT_THAT(hosts_of(task, "172.17.0.9"), EndsWith("ip6-allrouters\n10.0.1.5\tbox\nfd00::5\tbox\n10.0.2.7\tbox\n"));
}

TEST_F(HostsTest, TheIngressNetworkCountsOnlyWithoutAnother) {
  auto both = script_task("true");
  publish(both);
  add_network(both, "ingress", {"10.255.0.3/16"});
  auto alone = both;
  alone.set_id(alone.id() + "x");
  add_network(both, "a", {"10.0.1.5/24"});
  EXPECT_THAT(hosts_of(both, "172.17.0.9"), EndsWith("ip6-allrouters\n10.0.1.5\tbox\n"));
  EXPECT_THAT(hosts_of(alone, "172.17.0.9"), EndsWith("ip6-allrouters\n10.255.0.3\tbox\n"));
}

TEST_F(HostsTest, WithoutANetworkOfTheSwarmItIsTheBridges) {
  EXPECT_THAT(hosts_of(script_task("true"), "172.17.0.9"), EndsWith("ip6-allrouters\n172.17.0.9\tbox\n"));
}

TEST_F(HostsTest, HostGatewayIsTheNodesAddress) {
  auto task = script_task("true");
  task.mutable_spec()->mutable_container()->add_hosts("host-gateway host.docker.internal");
  PrepareRequest request;
  request.task = std::make_shared<AssignedTask>(task);
  EXPECT_EQ(prepare_request(request).refusal().text, "unable to derive the IP value for host-gateway");
  executor_->gateways_are([] { return "172.18.0.1"; }, "172.17.0.1");
  EXPECT_THAT(hosts_of(task, ""), HasSubstr("\n172.18.0.1\thost.docker.internal\n"));
}

TEST_F(HostsTest, OnTheNodesNetworkItHasTheNodesNameAndHosts) {
  auto task = script_task("hostname; cat /etc/hosts");
  add_network(task, "host", {});
  const std::string text = output_of(task);
  EXPECT_EQ(text, "node1\n" + read_text("/etc/hosts"));
}

TEST_F(HostsTest, AnotherNetworkChangesItsNamesAndNothingElse) {
  auto task = script_task(
      "echo '192.0.2.1 mine' >> /etc/hosts; echo ready; until grep -q 10.0.9.9 /etc/hosts; do sleep 0.05; done; "
      "grep -v ip6 /etc/hosts");
  task.mutable_spec()->mutable_container()->set_hostname("box.example");
  add_network(task, "a", {"10.0.1.5/24"});
  task.clear_service_id();
  StandaloneSpec spec = spec_of_stored(task);
  ASSERT_TRUE(prepare(spec));
  ASSERT_TRUE(start(task));
  wait_for_output(task, "ready");
  spec.common.mutable_networks(0)->set_addresses(0, "10.0.9.9/24");
  PrepareRequest request;
  set_spec(request, spec);
  std::promise<void> done;
  executor_->rewire(request, [&](const Result<ContainerInfo>& info) {
    EXPECT_TRUE(info);
    done.set_value();
  });
  done.get_future().wait();
  log_of(task, {.follow = true, .tail = {}, .since = {}, .until = {}});  // until its end
  EXPECT_THAT(log_of(task), HasSubstr("192.0.2.1 mine\n10.0.9.9\tbox.example box\n"));
  EXPECT_THAT(log_of(task), Not(HasSubstr("10.0.1.5")));
}

}  // namespace
}  // namespace skein
