// The leader gives tunnel addresses, and refuses what would need the tunnel on a node that cannot have it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/actors/test_node.h"

namespace skein::test {
namespace {

class EncryptedNetworkTest : public testing::Test {
 protected:
  EncryptedNetworkTest() { node.found(); }
  Outcome join(char letter, const std::string& addr, bool has_wireguard = true) {
    Command command;
    JoinNode& join = *command.mutable_join_node();
    join.set_node_id(std::string(25, letter));
    join.set_addr(addr);
    *join.mutable_description() = described(std::string{letter});
    join.mutable_description()->set_lacks_wireguard(!has_wireguard);
    if (has_wireguard) join.mutable_description()->set_tunnel_key(std::string(32, letter));
    return node.done(std::move(command));
  }
  Outcome trust(const std::string& lans) {
    Command command;
    command.mutable_change_setting()->set_name("network.trusted-lan");
    command.mutable_change_setting()->set_value(lans);
    return node.done(std::move(command));
  }
  Outcome make_encrypted_network() {
    Command command;
    NetworkSpec& spec = *command.mutable_create_network()->mutable_spec();
    spec.set_name("vault");
    spec.add_driver_options()->set_key("encrypted");
    return node.done(std::move(command));
  }
  std::string tunnel_of(char letter) {
    node.actors.run();
    std::string text;
    node.read([&](const View& view) { text = view.node(std::string(25, letter))->tunnel().ShortDebugString(); });
    return text;
  }

  TestNode node;
};

TEST_F(EncryptedNetworkTest, NodesWithOneAddressGetTwoRouters) {
  ASSERT_EQ(join('a', "192.0.2.1").text(), "");
  ASSERT_EQ(join('b', "192.0.2.1").text(), "");
  EXPECT_EQ(tunnel_of('a'), R"(address: "245.0.0.1" router: "192.0.2.1")");
  EXPECT_EQ(tunnel_of('b'), R"(address: "245.0.0.2" router: "245.0.0.2")");
}

TEST_F(EncryptedNetworkTest, ATrustedLanNeedsTheTunnelOnlyForEncryptedNetworks) {
  ASSERT_EQ(join('a', "127.0.0.2").text(), "");
  ASSERT_EQ(trust("127.0.0.0/8").text(), "");
  EXPECT_EQ(tunnel_of('a'), "");
  ASSERT_EQ(make_encrypted_network().text(), "");
  EXPECT_EQ(tunnel_of('a'), R"(address: "245.0.0.2" router: "127.0.0.2")");
}

TEST_F(EncryptedNetworkTest, NothingFallsBackToClearText) {
  const auto names_the_package = testing::HasSubstr("install the package wireguard-tools on a");
  EXPECT_THAT(join('a', "127.0.0.2", false).text(), names_the_package);
  ASSERT_EQ(trust("127.0.0.0/8").text(), "");
  ASSERT_EQ(join('a', "127.0.0.2", false).text(), "");
  EXPECT_THAT(make_encrypted_network().text(), names_the_package);
  EXPECT_THAT(trust("off").text(), names_the_package);
  EXPECT_THAT(join('b', "192.0.2.1").text(), names_the_package);
}

}  // namespace
}  // namespace skein::test
