// The driver aliyunecs against the mock of the ECS API: machines come and go, and nothing that is charged is forgotten.
#include <gmock/gmock.h>

#include <thread>

#include "tests/tools_skein/ecs_driver/mocked_cloud.h"
#include "tools/skein/machine/ssh_client.h"

namespace skein::cli {
namespace {

using testing::HasSubstr;
using testing::Not;

const MockedMachine::Flags kInVpc{{"vpc-id", "vpc-1"}, {"vswitch-id", "vsw-1"}};

class EcsDriverTest : public testing::Test {
 protected:
  static std::string text_of(const Result<void>& result) { return result ? "done" : result.refusal().text; }
  std::size_t count(const char* what) const { return cloud_.state().at(what).size(); }
  static Json error(const char* action, const char* code) { return {{"action", action}, {"code", code}}; }
  // Nothing that is charged, and no key pair.
  void expect_nothing_left() const {
    for (const char* what : {"instances", "addresses", "key_pairs", "routes", "backends"})
      EXPECT_EQ(count(what), 0U) << what;
  }
  MachineState state(MockedMachine& machine) const {
    const auto found = machine.driver.state(machine.work());
    return found ? *found : MachineState::error;
  }
  MockedCloud cloud_;
  MockedMachine machine_{cloud_, "node1"};
};

TEST_F(EcsDriverTest, WithoutFlagsAMachineIsInTheDefaultVpcWhereItsTypeIsSold) {
  ASSERT_EQ(text_of(machine_.create()), "done");
  EXPECT_EQ(machine_.work().field("VSwitchId"), "vsw-4");
  EXPECT_EQ(machine_.work().field("SystemDiskCategory"), "cloud_ssd");
  EXPECT_EQ(machine_.work().field("IPAddress"), "10.90.3.2");
  ASSERT_EQ(text_of(machine_.driver.remove(machine_.work())), "done");
  expect_nothing_left();
}

TEST_F(EcsDriverTest, WithoutADefaultVpcTheFlagsAreNamed) {
  cloud_.set_faults(Json::parse(R"({"no_default_vpc": true})"));
  EXPECT_THAT(text_of(machine_.create()), HasSubstr("--aliyunecs-vpc-id and --aliyunecs-vswitch-id"));
  expect_nothing_left();
}

TEST_F(EcsDriverTest, DisksHaveACategoryThatTheTypeTakes) {
  EXPECT_THAT(text_of(machine_.create({{"instance-type", "ecs.g7.large"}, {"system-disk-category", "cloud_ssd"}})),
              HasSubstr("change or omit --aliyunecs-system-disk-category"));
  expect_nothing_left();
  ASSERT_EQ(text_of(machine_.create({{"instance-type", "ecs.g7.large"}})), "done");
  EXPECT_EQ(machine_.work().field("SystemDiskCategory"), "cloud_essd");
}

// The record is as version 0.2 wrote it, which used the older API and had no field VPCEndpoint.
TEST_F(EcsDriverTest, WhatWasMadeByTheOlderApiIsRemovedByEither) {
  MockedMachine::Flags flags = kInVpc;
  flags["route-cidr"] = "172.18.3.0/24";
  for (const char* at_removal : {R"({"older": true})", "{}"}) {
    MockedMachine machine{cloud_, "node2"};
    cloud_.set_faults(Json::parse(R"({"older": true})"));
    ASSERT_EQ(text_of(machine.create(flags)), "done");
    machine.work().fields().erase("VPCEndpoint");
    cloud_.set_faults(Json::parse(at_removal));
    ASSERT_EQ(text_of(machine.driver.remove(machine.work())), "done");
    expect_nothing_left();
  }
}

TEST_F(EcsDriverTest, AnAddressDoesNotCountAsReleasedIfTheActionIsMissing) {
  ASSERT_EQ(text_of(machine_.create()), "done");
  Json missing = error("ReleaseEipAddress", "InvalidAction.NotFound");
  missing["times"] = 100;
  cloud_.set_faults({{"errors", Json::array({missing})}});
  EXPECT_THAT(text_of(machine_.driver.remove(machine_.work())), HasSubstr("the elastic address eip-0002"));
}

TEST_F(EcsDriverTest, MachineOfTheClassicNetworkRunsAndGoes) {
  cloud_.set_faults(Json::parse(R"({"older": true})"));
  ASSERT_EQ(text_of(machine_.create()), "done");
  EXPECT_EQ(machine_.work().field("IPAddress"), "10.90.2.2");
  EXPECT_EQ(machine_.work().field("ImageID"), "debian_12_9_x64_20G_alibase_20250113.vhd");
  EXPECT_EQ(state(machine_), MachineState::running);
  const auto ssh = machine_.driver.ssh(machine_.work());
  ASSERT_TRUE(ssh);
  EXPECT_EQ(ssh->host, "10.90.2.2");
  EXPECT_EQ(ssh->password, "");
  ASSERT_EQ(text_of(machine_.driver.remove(machine_.work())), "done");
  expect_nothing_left();
  EXPECT_EQ(text_of(machine_.driver.remove(machine_.work())), "done");
}

TEST_F(EcsDriverTest, MachineInAVpcHasAnElasticAddressARouteAndABalancer) {
  MockedMachine::Flags flags = kInVpc;
  flags.insert({{"route-cidr", "172.18.3.0/24"}, {"slb-id", "lb-1"}});
  ASSERT_EQ(text_of(machine_.create(flags)), "done");
  EXPECT_EQ(machine_.work().field("IPAddress"), "10.90.3.2");
  const Json made = cloud_.state();
  EXPECT_EQ(made["routes"][0]["DestinationCidrBlock"], "172.18.3.0/24");
  EXPECT_EQ(made["backends"].size(), 1U);
  ASSERT_EQ(text_of(machine_.driver.remove(machine_.work())), "done");
  expect_nothing_left();
}

TEST_F(EcsDriverTest, PrivateMachineGetsNoPublicAddress) {
  MockedMachine::Flags flags = kInVpc;
  flags["private-address-only"] = "true";
  ASSERT_EQ(text_of(machine_.create(flags)), "done");
  EXPECT_EQ(machine_.work().field("IPAddress"), "10.90.1.2");
  EXPECT_EQ(count("addresses"), 0U);
}

TEST_F(EcsDriverTest, PowerIsSwitched) {
  ASSERT_EQ(text_of(machine_.create()), "done");
  MachineWork& work = machine_.work();
  EXPECT_EQ(text_of(machine_.driver.stop(work)), "done");
  EXPECT_EQ(state(machine_), MachineState::stopped);
  EXPECT_EQ(text_of(machine_.driver.start(work)), "done");
  EXPECT_EQ(text_of(machine_.driver.restart(work)), "done");
  EXPECT_EQ(cloud_.state()["calls"]["RebootInstance"], 1);
  EXPECT_EQ(state(machine_), MachineState::running);
  EXPECT_EQ(text_of(machine_.driver.kill(work)), "done");
  EXPECT_EQ(state(machine_), MachineState::stopped);
}

TEST_F(EcsDriverTest, MachinesThatAreMadeAtOnceShareASecurityGroup) {
  MockedMachine second{cloud_, "node2"}, third{cloud_, "node3"};
  std::vector<std::thread> threads;
  for (MockedMachine* each : {&machine_, &second, &third})
    threads.emplace_back([each] { EXPECT_EQ(text_of(each->create()), "done"); });
  for (std::thread& thread : threads) thread.join();
  const Json groups = cloud_.state()["groups"];
  ASSERT_EQ(groups.size(), 1U);  // found again on the second page
  EXPECT_EQ(groups[0]["rules"].size(), 5U);
}

TEST_F(EcsDriverTest, ThrottlingAndFaultsInBetweenAreWaitedOut) {
  const Json html{{"action", "CreateInstance"}, {"html", true}, {"times", 2}};
  cloud_.set_faults({{"throttle_every", 3}, {"errors", Json::array({html, error("StartInstance", "InternalError")})}});
  ASSERT_EQ(text_of(machine_.create(kInVpc)), "done");
  ASSERT_EQ(text_of(machine_.driver.remove(machine_.work())), "done");
  expect_nothing_left();
}

TEST_F(EcsDriverTest, LostAnswersMakeNoSecondInstanceOrAddress) {
  cloud_.set_faults({{"cut", {{"CreateInstance", 2}, {"AllocateEipAddress", 1}, {"ImportKeyPair", 1}}}});
  ASSERT_EQ(text_of(machine_.create(kInVpc)), "done");
  EXPECT_EQ(count("instances"), 1U);
  EXPECT_EQ(count("addresses"), 1U);
}

// Each answer about something new is lost once, and the user gives up at each pause in turn.
TEST_F(EcsDriverTest, WhateverWasMadeWhenCreateWasInterruptedIsRemoved) {
  MockedMachine::Flags flags = kInVpc;
  flags.insert({{"route-cidr", "172.18.3.0/24"}, {"slb-id", "lb-1"}});
  Json lost;
  for (const char* action : {"ImportKeyPair", "CreateInstance", "AllocateEipAddress", "AssociateEipAddress",
                             "StartInstance", "CreateRouteEntry", "AddBackendServers"})
    lost[action] = 1;
  int interrupted = 0;
  for (bool is_done = false; !is_done; ++interrupted) {
    SCOPED_TRACE(interrupted);
    ASSERT_LT(interrupted, 100);
    MockedMachine machine{cloud_, "node1"};
    cloud_.set_faults({{"cut", lost}, {"hidden_looks", 1}});
    machine.pauses_until_interrupted = interrupted;
    is_done = static_cast<bool>(machine.create(flags));
    machine.reload();
    ASSERT_EQ(text_of(machine.driver.remove(machine.work())), "done");
    expect_nothing_left();
  }
  EXPECT_GT(interrupted, 10);
}

TEST_F(EcsDriverTest, CreateGoesOnWhereItWasCutOff) {
  cloud_.set_faults({{"cut", {{"CreateInstance", 1000}}}});
  EXPECT_NE(text_of(machine_.create(kInVpc)), "done");
  cloud_.set_faults({{"hidden_looks", 1}});
  machine_.reload();
  ASSERT_EQ(text_of(machine_.create(kInVpc)), "done");
  EXPECT_EQ(count("instances"), 1U);
  EXPECT_EQ(count("key_pairs"), 1U);
}

TEST_F(EcsDriverTest, InterruptedCreateCanBeRemoved) {
  cloud_.set_faults({{"stuck", "Starting"}});
  machine_.pauses_until_interrupted = 5;
  EXPECT_THAT(text_of(machine_.create(kInVpc)), HasSubstr("interrupted"));
  machine_.reload();
  cloud_.set_faults({{"stuck", ""}});
  ASSERT_EQ(text_of(machine_.driver.remove(machine_.work())), "done");
  expect_nothing_left();
}

TEST_F(EcsDriverTest, TypesThatAreNotSoldAreFoundBeforeAnythingIsMade) {
  EXPECT_THAT(text_of(machine_.create({{"zone", "cn-hangzhou-h"}})), HasSubstr("zones that have it: cn-hangzhou-b"));
  EXPECT_THAT(text_of(machine_.create({{"instance-type", "ecs.x1.huge"}, {"zone", "cn-hangzhou-h"}})),
              HasSubstr("there are: ecs.c7.large, ecs.g7.large"));
  EXPECT_THAT(text_of(machine_.create({{"vpc-id", "vpc-1"}, {"vswitch-id", "vsw-9"}})), HasSubstr("has no vsw-9"));
  expect_nothing_left();
}

TEST_F(EcsDriverTest, StockThatEndsMeanwhileLeavesNothingAndAnotherTypeWorks) {
  cloud_.set_faults({{"errors", Json::array({error("CreateInstance", "OperationDenied.NoStock")})}});
  EXPECT_THAT(text_of(machine_.create()), HasSubstr("Try another --aliyunecs-instance-type"));
  EXPECT_EQ(count("instances"), 0U);
  machine_.reload();
  ASSERT_EQ(text_of(machine_.create({{"instance-type", "ecs.g7.large"}})), "done");
  EXPECT_EQ(cloud_.state()["instances"].front()["request"]["InstanceType"], "ecs.g7.large");
}

TEST_F(EcsDriverTest, NewInstanceThatRefusesItsDeletionIsAskedAgain) {
  cloud_.set_faults({{"initializing", 5}});
  ASSERT_EQ(text_of(machine_.create()), "done");
  ASSERT_EQ(text_of(machine_.driver.remove(machine_.work())), "done");
  expect_nothing_left();
}

TEST_F(EcsDriverTest, RemoveSaysWhatIsStillCharged) {
  ASSERT_EQ(text_of(machine_.create(kInVpc)), "done");
  cloud_.set_faults({{"errors", Json::array({error("DeleteInstance", "InvalidOperation.DeletionProtection")})}});
  EXPECT_THAT(text_of(machine_.driver.remove(machine_.work())), HasSubstr("the instance i-0002, which is charged"));
  EXPECT_EQ(count("addresses"), 0U);  // it goes on with the rest
  machine_.reload();
  ASSERT_EQ(text_of(machine_.driver.remove(machine_.work())), "done");
  expect_nothing_left();
}

TEST_F(EcsDriverTest, InstanceThatOthersHaveDeletedIsGone) {
  ASSERT_EQ(text_of(machine_.create()), "done");
  MockedMachine other{cloud_, "other"};
  other.work().fields() = machine_.work().fields();
  ASSERT_EQ(text_of(other.driver.remove(other.work())), "done");
  EXPECT_EQ(state(machine_), MachineState::gone);
  EXPECT_EQ(text_of(machine_.driver.remove(machine_.work())), "done");
}

TEST_F(EcsDriverTest, WrongSecretIsSaidWithoutQuotingIt) {
  ASSERT_EQ(text_of(machine_.configure()), "done");
  Json quoting = error("DescribeAvailableResource", "SignatureDoesNotMatch");
  quoting["message"] = "string to sign is testsecret";
  cloud_.set_faults({{"errors", Json::array({quoting})}});
  const std::string text = text_of(machine_.driver.check(machine_.work()));
  EXPECT_THAT(text, HasSubstr("Check ECS_ACCESS_KEY_ID and ECS_ACCESS_KEY_SECRET"));
  EXPECT_THAT(text, Not(HasSubstr("testsecret")));
}

// What a machine prints when `command` is typed there by SSH.
std::string typed_there(MockedMachine& machine, const std::string& command) {
  const auto address = machine.driver.ssh(machine.work());
  if (!address) return address.refusal().text;
  EXPECT_EQ(address->password, "");
  const auto told = SshClient{*address, machine.work().name(), machine.work().folder()}.run({.command = command});
  return told ? *told : told.refusal().text;
}

TEST(EcsHostTest, TakesTheMachinesKeyAndMountsItsDisk) {
  const MockedCloud cloud{MockedCloud::Hosts::real};
  MockedMachine machine{cloud, "node1"};
  const auto made = machine.create({{"disk-size", "20"}});
  ASSERT_TRUE(made) << made.refusal().text;
  EXPECT_EQ(typed_there(machine, "id -un"), "root\n");
  EXPECT_THAT(typed_there(machine, "grep /var/lib/skein /proc/mounts"), HasSubstr("ext4"));
  EXPECT_THAT(typed_there(machine, "cat /etc/fstab"), HasSubstr(" /var/lib/skein ext4 defaults,nofail 0 2"));
  ASSERT_TRUE(machine.driver.remove(machine.work()));
}

TEST(EcsHostTest, TakesThePasswordOnceAndThenTheKey) {
  const MockedCloud cloud{MockedCloud::Hosts::real};
  MockedMachine machine{cloud, "node1"};
  const auto made = machine.create({{"ssh-password", "aB1 *~+/&=%"}});
  ASSERT_TRUE(made) << made.refusal().text;
  EXPECT_EQ(typed_there(machine, "id -un"), "root\n");
  EXPECT_EQ(cloud.state()["key_pairs"].size(), 0U);
}

TEST_F(EcsDriverTest, RecordHasNoSecrets) {
  ASSERT_EQ(text_of(machine_.create()), "done");
  EXPECT_THAT(machine_.work().record().json().dump(), Not(HasSubstr("testsecret")));
}

}  // namespace
}  // namespace skein::cli
