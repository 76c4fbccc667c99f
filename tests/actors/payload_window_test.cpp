// Payloads count towards what a leader sends before a follower has answered.
#include <gtest/gtest.h>

#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

TEST(PayloadWindow, AReturningFollowerGetsLargeConfigsAWindowAtATime) {
  TestSwarm swarm;
  swarm.found(3);
  TestHost& follower = swarm.host(swarm.leader() == &swarm.host(3) ? 2 : 3);
  follower.kill();
  const std::size_t before = follower.log->payload_digests()->size();
  for (int number = 0; number < 50; ++number) {
    Command command;
    command.mutable_create_config()->mutable_spec()->set_name("c" + std::to_string(number));
    command.mutable_create_config()->set_data(std::string(300'000, 'x'));
    ASSERT_EQ(swarm.done(*swarm.leader(), command).code(), 0U);
  }
  swarm.net.slow_down(follower.id(), milliseconds{100});
  follower.start(TestHost::Start::joins);
  std::size_t stored = before;
  for (int step = 0; step < 100; ++step) {
    swarm.pass(milliseconds{100});  // half a round trip
    const std::size_t earlier = std::exchange(stored, follower.log->payload_digests()->size());
    EXPECT_LE(stored - earlier, 32U);
  }
  EXPECT_EQ(stored, before + 50);
}

TEST(PayloadWindow, ASnapshotArrivesOverASlowLink) {
  for (const int bytes_per_ms : {500, 125}) {
    TestSwarm swarm{{.records_for_snapshot = 10}};
    swarm.found(3);
    swarm.snapshot_every(5);
    for (int number = 0; number < 30; ++number) {
      Command command;
      command.mutable_create_config()->mutable_spec()->set_name("c" + std::to_string(number));
      command.mutable_create_config()->set_data(std::string(400'000, 'x'));
      ASSERT_EQ(swarm.done(*swarm.leader(), command).code(), 0U);
    }
    swarm.pass(milliseconds{2000});
    swarm.net.set_odds({.bytes_per_ms = static_cast<std::size_t>(bytes_per_ms)});
    TestHost& newcomer = swarm.add();
    swarm.join(newcomer);
    swarm.pass(milliseconds{2 * 30 * 400'000 / bytes_per_ms});  // twice the time of the payloads alone
    EXPECT_EQ(swarm.voters().size(), 4U) << bytes_per_ms;
    EXPECT_GE(newcomer.log->payload_digests()->size(), 30U);
  }
}

}  // namespace
}  // namespace skein::test
