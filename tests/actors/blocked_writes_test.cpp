// Too few managers can write the log: commands are refused at once with the reason, and reads go on.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "events/base/rng.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class BlockedWritesTest : public testing::Test {
 protected:
  BlockedWritesTest() { swarm.found(3); }

  TestHost& follower(int number) {  // 1 or 2
    for (const auto& host : swarm.hosts())
      if (host.get() != swarm.leader() && --number == 0) return *host;
    throw std::out_of_range{"no such follower"};
  }
  static bool is_blocked(TestHost& host) { return !host.peers()->blocked.empty(); }

  // One of the three is gone for good, and `full` has no room.
  void expect_refusals(TestHost& full, TestHost& healthy) {
    full.log->set_odds(always, {.disk_full = 1'000'000});
    const Told first = swarm.submit(healthy, create_service("first"));
    swarm.pass_until("both know that nothing can be committed",
                     [&] { return is_blocked(full) && is_blocked(healthy); });
    for (TestHost* const at : {&full, &healthy}) {
      const Told told = swarm.submit(*at, create_service("more"));
      swarm.pass(10ms);
      ASSERT_TRUE(told->has_value()) << "refused at once at " << at->id();
      EXPECT_EQ((*told)->code(), static_cast<std::uint32_t>(Errc::exhausted));
      EXPECT_THAT((*told)->text(), HasSubstr("no space left"));
      EXPECT_THAT((*told)->text(), HasSubstr("not a majority"));
    }
    const milliseconds waited = swarm.pass_until("the one under way is answered", [&] { return first->has_value(); });
    EXPECT_LE(waited, 4s);
    EXPECT_THAT((*first)->text(), HasSubstr("no space left"));
    EXPECT_TRUE(swarm.read(healthy, [](const View&) {})) << "reads need no room";
    Command status;
    status.mutable_read_problems();
    for (TestHost* const at : {&full, &healthy}) {
      status.set_id("status-at-" + at->id());
      EXPECT_EQ(swarm.done(*at, status).text(), "") << "nor does the status";
    }
  }

  void expect_recovery(TestHost& full, TestHost& healthy) {
    full.log->set_odds(always, {});
    swarm.pass_until("they write again", [&] { return !is_blocked(full) && !is_blocked(healthy); });
    EXPECT_EQ(swarm.done(healthy, create_service("after")).code(), 0U);
    swarm.expect_agreement();
  }

  TestSwarm swarm;
  SeededRng always{1};
};

TEST_F(BlockedWritesTest, TheLeaderKnowsThatTheOnlyOtherManagerHasNoRoom) {
  TestHost& leader = *swarm.leader();
  TestHost& full = follower(1);
  follower(2).kill();
  expect_refusals(full, leader);
  EXPECT_EQ(swarm.leader(), &leader);
  expect_recovery(full, leader);
}

TEST_F(BlockedWritesTest, ALeaderWithoutRoomKeepsTheLeadWhileTheOthersHaveNoMajority) {
  TestHost& full = *swarm.leader();
  TestHost& healthy = follower(1);
  TestHost& gone = follower(2);
  gone.kill();
  swarm.pass(1s);
  expect_refusals(full, healthy);
  EXPECT_EQ(swarm.leader(), &full) << "the others could elect nobody";
  gone.start(TestHost::Start::joins);
  swarm.pass_until("one that has room leads", [&] { return swarm.leader() != nullptr && swarm.leader() != &full; });
  expect_recovery(full, healthy);
}

TEST_F(BlockedWritesTest, WhenAllDisksFillAtOnceTheLeaderStaysAndReadsGoOn) {
  TestHost& leader = *swarm.leader();
  for (const auto& host : swarm.hosts()) host->log->set_odds(always, {.disk_full = 1'000'000});
  expect_refusals(leader, follower(1));
  swarm.pass(20s);
  EXPECT_EQ(swarm.leader(), &leader);
  for (const auto& host : swarm.hosts()) EXPECT_TRUE(swarm.read(*host, [](const View&) {})) << host->id();
  for (const auto& host : swarm.hosts()) host->log->set_odds(always, {});
  expect_recovery(leader, leader);
}

TEST_F(BlockedWritesTest, WithoutALeaderARefusalNamesTheFullDisk) {
  TestHost &leader = *swarm.leader(), &full = follower(1), &other = follower(2);
  for (TestHost* const host : {&full, &other}) host->log->set_odds(always, {.disk_full = 1'000'000});
  EXPECT_NE(swarm.done(leader, create_service("first")).code(), 0U);
  leader.kill();
  swarm.pass(10s);
  EXPECT_THAT(swarm.done(full, create_service("more")).text(), HasSubstr("no space left"));
  const auto read = swarm.read(full, [](const View&) {});
  ASSERT_FALSE(read);
  EXPECT_THAT(read.refusal().text, HasSubstr("no space left"));
}

}  // namespace
}  // namespace skein::test
