// A manager gets the payloads that it has lost from the others, and an erased one does not return.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "events/domain/problems.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

class RepairedSwarm : public TestSwarm {
 public:
  RepairedSwarm() : TestSwarm{Plan{.any_order = true}} { found(3); }

  FilePtr create_secret(const std::string& name, const std::string& data = "password") {
    Command command;
    command.mutable_create_secret()->mutable_spec()->set_name(name);
    command.mutable_create_secret()->set_data(data);
    EXPECT_EQ(done(*leader(), command).code(), 0U);
    FilePtr secret;
    EXPECT_TRUE(read(*leader(), [&](const View& view) { secret = *view.find_secret(name); }));
    pass(milliseconds{500});
    return secret;
  }
  TestHost& follower() { return leader() == &host(2) ? host(3) : host(2); }
  auto managers_without(const std::string& owner) {
    const PeersPtr now = leader()->manager().table->now();
    return std::ranges::count(now->peers, PeerWarnings{{problems::kLostPayloads, owner}}, &PeerNow::warnings);
  }
  static void lose_and_read(TestHost& host, const std::string& digest) {
    EXPECT_TRUE(host.log->erase_payload(digest));
    EXPECT_FALSE(host.manager().world->payload(digest));
  }
};

TEST(PayloadRepairs, AStartingManagerGetsMoreThanOneAnswerHolds) {
  RepairedSwarm swarm;
  for (int number = 0; number < 8; ++number)
    swarm.create_secret("s" + std::to_string(number), std::string(400'000, 'x'));
  TestHost& host = swarm.follower();
  host.kill();
  const std::vector<std::string> all = *host.log->payload_digests();
  for (const std::string& digest : all) ASSERT_TRUE(host.log->erase_payload(digest));
  host.start(TestHost::Start::joins);
  swarm.pass(milliseconds{6000});
  EXPECT_EQ(*host.log->payload_digests(), all);
  swarm.expect_agreement();
}

TEST(PayloadRepairs, ANewManagerGetsWhatTheLeaderHasLeftOut) {
  RepairedSwarm swarm;
  const std::string digest = swarm.create_secret("db")->spec().payload();
  swarm.pass(milliseconds{5000});
  ASSERT_TRUE(swarm.leader()->log->erase_payload(digest));
  TestHost& added = swarm.add();
  swarm.join(added);
  swarm.pass_until("it has the secret", [&] { return static_cast<bool>(added.log->payload(digest)); });
  EXPECT_EQ(added.log->payload(digest)->data(), "password");
}

TEST(PayloadRepairs, ALossIsAProblemUntilAManagerWithACopyReturns) {
  RepairedSwarm swarm;
  const std::string digest = swarm.create_secret("db")->spec().payload();
  TestHost& away = swarm.follower();
  away.kill();
  for (const auto& host : swarm.hosts())
    if (host.get() != &away) RepairedSwarm::lose_and_read(*host, digest);
  swarm.pass(milliseconds{20'000});
  EXPECT_EQ(swarm.managers_without("secret db"), 2);
  away.start(TestHost::Start::joins);
  swarm.pass(milliseconds{20'000});
  EXPECT_EQ(swarm.managers_without("secret db"), 0);
  for (const auto& host : swarm.hosts()) EXPECT_TRUE(host->log->payload(digest)) << host->id();
}

TEST(PayloadRepairs, ALateAnswerDoesNotBringBackAnErasedPayload) {
  RepairedSwarm swarm;
  Command command = create_service("web");
  command.mutable_create_service()->set_registry_auth("login");
  ASSERT_EQ(swarm.done(*swarm.leader(), command).code(), 0U);
  swarm.pass(milliseconds{5000});
  ServicePtr service;
  TestHost& host = swarm.follower();
  ASSERT_TRUE(swarm.read(host, [&](const View& view) { service = *view.find_service("web"); }));
  const std::string digest = service->spec().task().container().pull().auth_payload();
  raft::Message answer;
  answer.head.set_from(swarm.leader()->id());
  *answer.head.mutable_payloads_part()->add_payloads() = *host.log->payload(digest);
  const auto lose_everywhere = [&] {
    for (const auto& each : swarm.hosts()) RepairedSwarm::lose_and_read(*each, digest);
    swarm.pass(milliseconds{1000});
  };
  const auto is_stored = [&] {
    caf::anon_send(host.manager().log_actor, FromPeers{std::make_shared<std::vector<raft::Message>>(1, answer)});
    swarm.pass(milliseconds{500});
    return static_cast<bool>(host.log->payload(digest));
  };
  lose_everywhere();
  EXPECT_TRUE(is_stored());
  lose_everywhere();
  command.mutable_remove_service()->set_service_id(service->id());
  ASSERT_EQ(swarm.done(*swarm.leader(), command).code(), 0U);
  swarm.pass(milliseconds{500});
  EXPECT_FALSE(is_stored());
}

}  // namespace
}  // namespace skein::test
