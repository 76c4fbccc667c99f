#include "runtime/swarm/swarm_bootstrap.h"

#include "runtime/identity/join_token.h"
#include "runtime/system/host_address.h"
#include "tests/runtime/identity/swarm_fixture.h"
#include "tests/runtime/wire/loopback.h"

namespace skein {
namespace {

class SwarmBootstrapTest : public test::FilesTest {
 protected:
  NodeFile file() const { return **read_node_file(dir_ / "swarm/node.json"); }
  std::chrono::hours life() const {
    const PeerIdentity self = *read_identity(read("swarm/certificates/swarm-node.crt"));
    return std::chrono::duration_cast<std::chrono::hours>(
        std::chrono::nanoseconds{self.valid_until.ns - self.valid_from.ns - kBackdatedNs});
  }

  Moving clock_;
  SeededRng rng_{1};
  const NodeDescription description_;
  const BootstrapParts parts_{dir_ / "swarm", clock_, rng_, description_};
};

TEST_F(SwarmBootstrapTest, AFounderIsWhatTheUserSays) {
  SwarmInit request;
  request.listen_addr = "0.0.0.0:2378";
  request.advertise_addr = "192.0.2.1";
  request.availability = NodeSpec::DRAIN;
  request.spec.set_node_cert_expiry_ns(2 * test::kHourNs);
  const Result<Command> command = found_swarm(parts_, request);
  ASSERT_TRUE(command) << command.refusal().text;
  const FoundCluster& found = command->found_cluster();
  EXPECT_EQ(found.node_spec().availability(), NodeSpec::DRAIN);
  EXPECT_EQ(found.manager_addr(), "192.0.2.1:2378");
  EXPECT_EQ(file().manager_addr, "192.0.2.1:2378");
  EXPECT_EQ(life(), std::chrono::hours{2});
}

// A machine that joins the swarm of `host_`.
class JoiningTest : public SwarmBootstrapTest {
 protected:
  JoiningTest() { host_.start(); }
  SwarmJoin request_for(const TestSwarm& swarm) {
    SwarmJoin request;
    request.remote_addrs = {host_.addr()};
    request.join_token = make_join_token(swarm.root().cert_pem, rng_);
    return request;
  }

  const TestSwarm swarm_;
  const std::shared_ptr<OpenGate> gate_ = std::make_shared<OpenGate>(swarm_);
  Host host_{swarm_, 'a', gate_};
};

TEST_F(JoiningTest, AJoinerIsWhereTheManagerSeesIt) {
  SwarmJoin request = request_for(swarm_);
  request.listen_addr = "0.0.0.0:2378";
  request.availability = NodeSpec::PAUSE;
  const Result<NodeRole> role = join_swarm(parts_, request);
  ASSERT_TRUE(role) << role.refusal().text;
  const wire::JoinRequest asked = *gate_->joined.take();
  EXPECT_EQ(asked.availability(), NodeSpec::PAUSE);
  EXPECT_EQ(asked.addr(), "");
  EXPECT_EQ(file().node_id, asked.node_id());
  EXPECT_EQ(split_host_port(file().manager_addr).port, "2378");
  EXPECT_TRUE(file().addr.starts_with("127.")) << file().addr;
}

TEST_F(JoiningTest, AJoinerIsWhereTheUserSays) {
  SwarmJoin request = request_for(swarm_);
  request.advertise_addr = "192.0.2.7:99";
  ASSERT_TRUE(join_swarm(parts_, request));
  EXPECT_EQ(gate_->joined.take()->addr(), "192.0.2.7");
  EXPECT_EQ(file().manager_addr, "192.0.2.7:99");
}

TEST_F(JoiningTest, ATokenForAnotherSwarmIsShownToNobody) {
  const Result<NodeRole> role = join_swarm(parts_, request_for(TestSwarm{}));
  ASSERT_FALSE(role);
  EXPECT_TRUE(role.refusal().text.starts_with("remote CA does not match fingerprint")) << role.refusal().text;
  EXPECT_EQ(gate_->joined.size(), 0U);
}

TEST_F(JoiningTest, WhatIsTypedWrongLeavesNoNodeBehind) {
  SwarmJoin request = request_for(swarm_);
  request.listen_addr = "nowhere";
  EXPECT_FALSE(join_swarm(parts_, request));
  EXPECT_EQ(gate_->joined.size(), 0U);
}

}  // namespace
}  // namespace skein
