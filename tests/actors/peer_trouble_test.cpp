// Managers that cannot follow the others: their disk is full or hangs, they have lost records, their log is another
// one. They say so at once, the others show it, and nobody elects a leader who lacks what was acknowledged.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <caf/send.hpp>

#include "events/base/rng.h"
#include "events/store/chain.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class PeerTroubleTest : public testing::Test {
 protected:
  PeerTroubleTest() { swarm.found(3); }

  TestHost& a_follower() { return swarm.leader() == &swarm.host(2) ? swarm.host(3) : swarm.host(2); }
  void write(TestHost& at, const std::string& name) { EXPECT_EQ(swarm.done(at, create_service(name)).code(), 0U); }
  // How long a read at `host` takes, and what it says.
  std::pair<milliseconds, std::string> read(TestHost& host) {
    auto told = std::make_shared<std::optional<Result<void>>>();
    caf::anon_send(host.manager().log_actor, AskBarrier{[told](const Result<void>& outcome) { *told = outcome; }});
    const milliseconds took = swarm.pass_until("the read is answered", [&] { return told->has_value(); });
    return {took, **told ? "" : (*told)->refusal().text};
  }
  PeerNow seen(TestHost& by, const TestHost& whom) { return *by.peers()->find(whom.id()); }

  TestSwarm swarm;
  SeededRng always{1};
};

TEST_F(PeerTroubleTest, AFollowerWithAFullDiskRefusesReadsAtOnceAndIsShownWithTheReason) {
  TestHost& full = a_follower();
  full.log->set_odds(always, {.disk_full = 1'000'000});
  write(*swarm.leader(), "web");
  swarm.pass(3s);
  const auto [took, said] = read(full);
  EXPECT_LE(took, 1s);
  EXPECT_THAT(said, HasSubstr("no space left"));
  for (const auto& host : swarm.hosts()) {
    EXPECT_FALSE(seen(*host, full).reachable) << host->id();
    EXPECT_THAT(seen(*host, full).trouble, HasSubstr("no space left")) << host->id();
  }
  const Outcome outcome = swarm.done(full, create_service("more"));
  EXPECT_EQ(outcome.code(), 0U) << "the others take commands: " << outcome.text();

  full.log->set_odds(always, {});
  swarm.pass_until("it follows again", [&] { return seen(*swarm.leader(), full).reachable; });
  EXPECT_EQ(seen(*swarm.leader(), full).trouble, "");
  EXPECT_EQ(read(full).second, "");
  swarm.expect_agreement();
}

TEST_F(PeerTroubleTest, AFollowerWhoseDiskHangsSaysSo) {
  TestHost& slow = a_follower();
  slow.disk->hang();
  write(*swarm.leader(), "web");
  swarm.pass(11s);
  const auto [took, said] = read(slow);
  EXPECT_LE(took, 1s);
  EXPECT_THAT(said, HasSubstr("does not respond"));
  EXPECT_FALSE(seen(*swarm.leader(), slow).reachable);
  slow.disk->resume();
  swarm.pass_until("it follows again", [&] { return seen(*swarm.leader(), slow).reachable; });
  EXPECT_EQ(read(slow).second, "");
}

// An older copy of the whole disk: the manager cannot know it, but its leader does.
TEST_F(PeerTroubleTest, AManagerOnAnOlderCopyOfItsDiskGetsTheRestAgain) {
  TestHost& old = a_follower();
  for (int i = 0; i < 10; ++i) write(*swarm.leader(), "s" + std::to_string(i));
  old.log->lose_unsynced(8);
  old.kill();
  const LogIndex before = old.log->last();
  old.start(TestHost::Start::joins);
  swarm.pass_until("it has everything", [&] { return old.log->last() >= swarm.leader()->log->last(); });
  EXPECT_LT(before, old.log->last());
  write(old, "more");
  swarm.expect_agreement();
}

// The leader and it were the only ones to have some records. Elected by its vote, the third would lead without them.
TEST_F(PeerTroubleTest, AVoteOfWhoForgotElectsNobodyWhoLacksWhatWasAcknowledged) {
  TestHost& leader = *swarm.leader();
  TestHost& forgets = a_follower();
  TestHost* third = nullptr;
  for (const auto& host : swarm.hosts())
    if (host.get() != &leader && host.get() != &forgets) third = host.get();
  third->disk->hang();
  for (int i = 0; i < 5; ++i) write(leader, "s" + std::to_string(i));
  swarm.pass(1s);  // the heartbeats tell the third who has them
  forgets.log->lose_unsynced(20);
  forgets.kill();
  leader.kill();
  third->disk->resume();
  forgets.start(TestHost::Start::joins);
  swarm.pass(20s);
  if (TestHost* next = swarm.leader())
    next->read([](const View& view) { EXPECT_NE(view.service_named("s4"), nullptr) << "acknowledged, and lost"; });
  leader.start(TestHost::Start::joins);
  swarm.pass_until("there is a leader", [&] { return swarm.leader() != nullptr; });
  swarm.pass(2s);
  swarm.leader()->read([](const View& view) { EXPECT_NE(view.service_named("s4"), nullptr); });
  swarm.expect_agreement();
}

// Records from another history at the same places: what a copy of another swarm's log would be.
TEST_F(PeerTroubleTest, AManagerWhoseLogIsAnotherOneSaysSoAndTakesNoPart) {
  TestHost& other = a_follower();
  other.kill();
  const LogIndex last = other.log->last();
  const auto records = other.log->read(last, {1, 1});
  const auto before = other.log->read(prev(last), {1, 1});
  ASSERT_TRUE(records && before);
  auto changed = std::make_shared<Record>(*records->front());
  changed->set_at_ns(changed->at_ns() + 1);
  changed->set_digest(chain_digest(before->front()->digest(), *changed));
  AppendGroup group;
  group.truncate_from = last;
  group.records = {changed};
  ASSERT_TRUE(other.log->inner().append(group));
  other.start(TestHost::Start::joins);
  write(*swarm.leader(), "web");
  swarm.pass(2s);
  const auto [took, said] = read(other);
  EXPECT_LE(took, 1s);
  EXPECT_THAT(said, HasSubstr("differs from the leader's"));
  EXPECT_FALSE(seen(*swarm.leader(), other).reachable);
  EXPECT_THAT(seen(*swarm.leader(), other).trouble, HasSubstr("differs from the leader's"));
  EXPECT_TRUE(other.given_up.empty()) << "its containers and their API go on";
  write(*swarm.leader(), "more");
}

}  // namespace
}  // namespace skein::test
