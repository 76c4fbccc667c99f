// Encrypted overlays over a real kernel: what is on the wire between nodes. Where the kernel has no IPsec they are
// refused; tests/guest runs these tests where it has.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/if_ether.h>
#include <linux/xfrm.h>
#include <netinet/ip.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

#include "netmesh/kernel/ipsec.h"
#include "tests/netmesh/echo.h"
#include "tests/netmesh/swarm_lab.h"

namespace skein::mesh {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr int kEsp = 50;
constexpr int kUdp = 17;

// Sees every frame that passes the wires between the nodes.
class Tap {
 public:
  Tap() : socket_{::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, htons(ETH_P_ALL))} {
    CHECK(socket_ >= 0);
  }
  ~Tap() { ::close(socket_); }
  Tap(const Tap&) = delete;
  Tap& operator=(const Tap&) = delete;

  // IP protocols since the last call.
  std::set<int> protocols() {
    std::set<int> seen;
    std::array<char, 2048> packet{};
    while (::recv(socket_, packet.data(), packet.size(), 0) > 0) {
      const auto* head = reinterpret_cast<const iphdr*>(packet.data());
      if (head->version == 4) seen.insert(head->protocol);
    }
    return seen;
  }

 private:
  int socket_;
};

void use_up_sequence_numbers() {
  const Sealing sealing = *Ipsec::open()->read();
  for (const EspKey& key : sealing.seals) {
    xfrm_aevent_id id{};
    id.sa_id.daddr.a4 = htonl(key.to.value);
    id.sa_id.spi = htonl(key.spi);
    id.sa_id.family = AF_INET;
    id.sa_id.proto = IPPROTO_ESP;
    const xfrm_replay_state counters{UINT32_MAX, 0, 0};
    Message message{XFRM_MSG_NEWAE, NLM_F_REPLACE};
    message.header(id).put_bytes(XFRMA_REPLAY_VAL, {reinterpret_cast<const char*>(&counters), sizeof counters});
    EXPECT_TRUE(Netlink::open(NETLINK_XFRM)->request(message));
  }
}

class SealingTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  }
  // A server (11) on node 1 and a client (21) on node 2, on an encrypted network.
  static void in_swarm(const std::function<void(Lab&, SwarmLab&)>& body) {
    in_lab([&](Lab& lab) {
      SwarmLab swarm{lab, 2, "nftables"};
      swarm.add_network(0, "ingress");
      swarm.add_network(1, "vault", true);
      swarm.add_service("web", {1});
      swarm.add_service("cli", {1});
      swarm.add_task(1, 11, "web");
      swarm.add_task(2, 21, "cli");
      swarm.set_keys({2, 1});
      body(lab, swarm);
      EXPECT_EQ(swarm.objects_left(), 0U);
    });
  }
};

TEST_F(SealingTest, NothingPassesInTheClear) {
  if (!can_seal()) {
    ASSERT_EQ(std::getenv("SKEIN_TEST_IPVS"), nullptr) << "the guest's kernel has ESP";
    return in_swarm([](Lab&, SwarmLab& swarm) {
      EXPECT_THAT(swarm.problems(1), ElementsAre(HasSubstr("network vault: encrypted overlays need IPsec")));
    });
  }
  in_swarm([](Lab& lab, SwarmLab& swarm) {
    swarm.apply();
    const EchoServer server{lab, swarm.netns(11), "t11", 80};
    Tap tap;
    EchoClient client{lab, swarm.netns(21), swarm.address(11, 1), 80};
    EXPECT_EQ(client.ask(), "t11 10.0.1.21");
    EXPECT_THAT(tap.protocols(), ElementsAre(kEsp));
    // Keys change under a connection: the next one is in use before the last one is forgotten.
    for (const std::vector<std::uint32_t>& keys :
         std::vector<std::vector<std::uint32_t>>{{3, 2, 1}, {4, 3, 2}, {5, 4, 3}}) {
      swarm.set_keys(keys);
      swarm.apply();
      EXPECT_EQ(client.ask(), "t11 10.0.1.21");
    }
    swarm.apply();
    EXPECT_TRUE(swarm.last_steps(1).empty());
    // Without keys nothing gets through, rather than in the clear; the next sweep mends it.
    tap.protocols();
    lab.in(swarm.node_netns(2), [] {
      EXPECT_TRUE(Ipsec::open()->make({}));
      EXPECT_FALSE(Ipsec::open()->make({4790, 0, {{Ipv4{1}, Ipv4{2}, 1000, "too short"}}}));
    });
    EXPECT_EQ(ask_once(lab, swarm.netns(21), swarm.address(11, 1), 80), "");
    EXPECT_FALSE(tap.protocols().contains(kUdp));
    swarm.apply();
    EXPECT_EQ(ask_once(lab, swarm.netns(21), swarm.address(11, 1), 80), "t11 10.0.1.21");
    lab.in(swarm.node_netns(2), use_up_sequence_numbers);
    EXPECT_EQ(ask_once(lab, swarm.netns(21), swarm.address(11, 1), 80), "");
    swarm.apply();
    EXPECT_EQ(ask_once(lab, swarm.netns(21), swarm.address(11, 1), 80), "t11 10.0.1.21");
  });
}

}  // namespace
}  // namespace skein::mesh
