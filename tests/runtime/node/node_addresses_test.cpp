#include "runtime/swarm/node_addresses.h"

#include "runtime/system/host_address.h"
#include "tests/runtime/node/machine_fixture.h"

namespace skein {
namespace {

class NodeAddressesTest : public test::MachineTest {
 protected:
  static NodeFile place(const TypedAddresses& typed) {
    const Result<NodeFile> file = place_node({}, typed, {});
    EXPECT_TRUE(file) << file.refusal().text;
    return file ? *file : NodeFile{};
  }
  static std::string refusal_of(const TypedAddresses& typed) {
    const Result<NodeFile> file = place_node({}, typed, {});
    return file ? "placed at " + file->addr : file.refusal().text;
  }
};

TEST_F(NodeAddressesTest, TheOnlyAddressIsAdvertised) {
  EXPECT_EQ(refusal_of({}), "could not find the system's IP address");
  plug_in("eth0", "10.1.0.1");
  plug_in("eth1", "169.254.7.7");
  plug_in("docker0", "172.17.0.1");
  plug_in("skgwbridge", "172.18.0.1");
  const NodeFile file = place({});
  EXPECT_EQ(file.addr, "10.1.0.1");
  EXPECT_EQ(file.manager_addr, "10.1.0.1:2377");
  EXPECT_EQ(file.listen_addr, "0.0.0.0:2377");
  EXPECT_EQ(file.data_path_addr, "10.1.0.1");
}

TEST_F(NodeAddressesTest, WithSeveralTheUserChooses) {
  plug_in("eth0", "10.1.0.1");
  plug_in("eth1", "10.2.0.1");
  EXPECT_EQ(refusal_of({}),
            "could not choose an IP address to advertise since this system has multiple addresses on different "
            "interfaces (10.1.0.1 on eth0 and 10.2.0.1 on eth1)");
  EXPECT_EQ(place({{}, "10.2.0.1", {}}).addr, "10.2.0.1");
  ip("addr flush dev eth0");
  ip("addr add 10.2.0.2/24 dev eth1");
  EXPECT_EQ(refusal_of({}),
            "could not choose an IP address to advertise since this system has multiple addresses on interface eth1 "
            "(10.2.0.1 and 10.2.0.2)");
  EXPECT_EQ(refusal_of({{}, "eth1", {}}), "interface eth1 has more than one IPv4 address (10.2.0.1 and 10.2.0.2)");
}

TEST_F(NodeAddressesTest, InterfacesStandForTheirAddresses) {
  plug_in("eth0", "10.1.0.1");
  plug_in("eth1", "10.2.0.1");
  plug_in("eth2", "");
  const NodeFile file = place({"eth0:2378", "eth0", "eth1"});
  EXPECT_EQ(file.listen_addr, "10.1.0.1:2378");
  EXPECT_EQ(file.manager_addr, "10.1.0.1:2378");
  EXPECT_EQ(file.data_path_addr, "10.2.0.1");
  EXPECT_EQ(refusal_of({{}, "eth2", {}}), "interface eth2 has no usable IPv4 address");
}

TEST_F(NodeAddressesTest, ThePortThatIsListenedOnIsAdvertised) {
  EXPECT_EQ(place({"0.0.0.0:2378", "192.0.2.1", {}}).manager_addr, "192.0.2.1:2378");
  EXPECT_EQ(place({"0.0.0.0:2378", "192.0.2.1:99", {}}).manager_addr, "192.0.2.1:99");
  EXPECT_EQ(place({":2379", "[2001:db8::1]", {}}).manager_addr, "[2001:db8::1]:2379");
}

TEST_F(NodeAddressesTest, WhatMakesNoSenseIsNamed) {
  EXPECT_EQ(refusal_of({"eth9", "192.0.2.1", {}}),
            "listen address must be an IP address or network interface (with optional port number); 'eth9' is neither");
  EXPECT_EQ(refusal_of({{}, "0.0.0.0", {}}),
            "advertise address must be a non-zero IP address or network interface (with optional port number); "
            "'0.0.0.0' is neither");
  EXPECT_EQ(refusal_of({{}, "192.0.2.1", "x"}),
            "data path address must be a non-zero IP address or network interface; 'x' is neither");
  for (const std::string port : {"0", "70000", "http", "1x"})
    EXPECT_EQ(refusal_of({{}, "192.0.2.1:" + port, {}}),
              "'" + port + "' is not a port: it must be a number between 1 and 65535");
}

TEST_F(NodeAddressesTest, AMovedNodeKeepsWhatIsNotTyped) {
  plug_in("eth0", "10.1.0.1");
  plug_in("eth1", "10.2.0.1");
  const NodeFile old = place({"10.1.0.1:2378", "10.1.0.1", "eth1"});
  ip("addr flush dev eth0");
  ip("addr add 10.1.0.7/24 dev eth0");
  const Result<NodeFile> moved = move_node(old, {"0.0.0.0:2377", "eth0", {}});
  ASSERT_TRUE(moved) << moved.refusal().text;
  EXPECT_EQ(moved->listen_addr, "10.1.0.7:2378");
  EXPECT_EQ(moved->manager_addr, "10.1.0.7:2378");
  EXPECT_EQ(moved->data_path_addr, "10.2.0.1");
  EXPECT_EQ(move_node(old, {"0.0.0.0:2377", {}, {}})->manager_addr, "10.1.0.1:2378");
  ip("link del eth1");
  EXPECT_EQ(move_node(old, {{}, "eth0", {}})->data_path_addr, "10.1.0.7") << "another machine";
}

TEST_F(NodeAddressesTest, AnAddressThatTheMachineHasLostIsReplaced) {
  plug_in("eth0", "10.1.0.1");
  NodeFile file = place({"eth0", {}, {}});
  EXPECT_FALSE(follow_interface(file));
  ip("addr add 10.1.0.7/24 dev eth0");
  EXPECT_FALSE(follow_interface(file)) << "the old one is there still";
  ip("addr flush dev eth0");
  EXPECT_FALSE(follow_interface(file)) << "none yet";
  ip("addr add 10.1.0.7/24 dev eth0");
  ASSERT_TRUE(follow_interface(file));
  EXPECT_EQ(file.addr, "10.1.0.7");
  EXPECT_EQ(file.listen_addr, "10.1.0.7:2377");
  EXPECT_EQ(file.manager_addr, "10.1.0.7:2377");
  EXPECT_EQ(file.data_path_addr, "10.1.0.7");
}

TEST_F(NodeAddressesTest, AnAddressThatNeverWasTheMachinesStays) {
  plug_in("eth0", "10.1.0.1");
  NodeFile file = place({{}, "192.0.2.1", {}});
  EXPECT_FALSE(follow_interface(file));
  EXPECT_EQ(file.addr, "192.0.2.1");
}

}  // namespace
}  // namespace skein
