// What is changed of a WireGuard device, and what is left to WireGuard. The dumps have the form that `wg` prints.
#include "netmesh/plan/wireguard_edits.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "events/base/text_encoding.h"

namespace skein::mesh {
namespace {

class WireguardEditsTest : public testing::Test {
 protected:
  WireguardEdits edits(const std::string& endpoint, int handshake_s, int received) const {
    const std::string dump = "secret\tpublic\t2377\toff\n" + key + "\t(none)\t" + endpoint +
                             "\t245.0.0.2/32,245.255.0.2/32\t" + std::to_string(handshake_s) + "\t" +
                             std::to_string(received) + "\t148\t25\n";
    return wireguard_edits(wanted, parse_wireguard_dump(dump).value_or(SeenWireguard{}),
                           {kDirectWay, "secret", &before, 1000});
  }

  const std::string key = base64(std::string(32, 'k'));
  const WantedDevice before{WantedDevice::Part::direct, {{2, {std::string(32, 'k'), "192.0.2.1:2377"}}}};
  WantedDevice wanted = before;
};

TEST_F(WireguardEditsTest, AnEndpointThatWasLearnedStaysUntilItsSessionIsDead) {
  EXPECT_EQ(edits("192.0.2.9:5000", 990, 92).config, "");
  wanted.peers[2].attempt = 1;
  EXPECT_EQ(edits("192.0.2.9:5000", 990, 92).config, "") << "only its daemon may be stopped";
  EXPECT_THAT(edits("192.0.2.9:5000", 800, 92).config, testing::HasSubstr("Endpoint=192.0.2.1:2377"));
  wanted.peers[2].is_session_dead = true;
  EXPECT_THAT(edits("192.0.2.9:5000", 990, 92).config, testing::HasSubstr("Endpoint=192.0.2.1:2377"));
  EXPECT_TRUE(edits("192.0.2.9:5000", 990, 92).removed.empty());
}

TEST_F(WireguardEditsTest, APeerWithoutASessionIsAddedAnewWhereItWasHeard) {
  wanted.peers[2].attempt = 1;
  EXPECT_THAT(edits("192.0.2.9:5000", 0, 148).removed, testing::ElementsAre(key));
  EXPECT_THAT(edits("192.0.2.9:5000", 0, 148).config, testing::HasSubstr("Endpoint=192.0.2.9:5000"));
  EXPECT_THAT(edits("192.0.2.9:5000", 0, 0).config, testing::HasSubstr("Endpoint=192.0.2.1:2377"));
}

TEST_F(WireguardEditsTest, OneMoreNodeIsOneMorePeer) {
  wanted.peers[3] = {std::string(32, 'l')};
  EXPECT_EQ(edits("192.0.2.1:2377", 990, 92).config,
            "[Peer]\nPublicKey=" + base64(std::string(32, 'l')) + "\nAllowedIPs=245.0.0.3/32,245.255.0.3/32\n");
}

}  // namespace
}  // namespace skein::mesh
