// An id that a program has chosen belongs to one command: a repetition gets the first outcome, another is refused.
#include <gmock/gmock.h>

#include "events/domain/command_fingerprint.h"
#include "tests/actors/test_swarm.h"

namespace skein::test {
namespace {

using namespace std::chrono_literals;

class CommandIdsTest : public testing::Test {
 protected:
  CommandIdsTest() { swarm.found(3); }

  // As the edge hands it on.
  static Command secret(const std::string& id, const std::string& data) {
    Command command;
    command.set_id(id);
    command.mutable_create_secret()->mutable_spec()->set_name("password");
    command.mutable_create_secret()->set_data(data);
    set_request_digest(command);
    return command;
  }
  TestHost& leader() {
    swarm.pass_until("a manager leads", [this] { return swarm.leader() != nullptr; });
    return *swarm.leader();
  }
  void expect_remembered(const Outcome& first) {
    const Outcome again = swarm.done(leader(), secret("once", "right"));
    EXPECT_EQ(again.SerializeAsString(), first.SerializeAsString()) << again.text();
    const Outcome other = swarm.done(leader(), secret("once", "wrong"));
    EXPECT_EQ(static_cast<Errc>(other.code()), Errc::conflict);
    EXPECT_THAT(other.text(), testing::HasSubstr("another command (record " + std::to_string(first.index())));
  }
  Origin origin_at(std::uint64_t index) { return leader().log->read(LogIndex{index}, {})->front()->origin(); }

  TestSwarm swarm;
};

TEST_F(CommandIdsTest, AnotherCommandIsRefusedAlsoByTheNextLeader) {
  const Outcome first = swarm.done(leader(), secret("once", "right"));
  ASSERT_EQ(first.code(), 0U) << first.text();
  expect_remembered(first);
  leader().kill();
  expect_remembered(first);
}

TEST_F(CommandIdsTest, AnotherCommandIsRefusedWhileTheFirstIsUnderWay) {
  const Told first = swarm.submit(leader(), secret("once", "right"));
  const Told other = swarm.submit(leader(), secret("once", "wrong"));
  const Told again = swarm.submit(leader(), secret("once", "right"));
  swarm.pass_until("all are answered", [&] { return *first && *other && *again; });
  EXPECT_EQ((*first)->code(), 0U);
  EXPECT_EQ((*again)->SerializeAsString(), (*first)->SerializeAsString());
  EXPECT_EQ(static_cast<Errc>((*other)->code()), Errc::conflict);
  EXPECT_THAT((*other)->text(), testing::Not(testing::HasSubstr("record"))) << "the first had none yet";
}

TEST_F(CommandIdsTest, AnotherCommandIsRefusedAfterARestartFromASnapshot) {
  swarm.snapshot_every(20);
  const Outcome first = swarm.done(leader(), secret("once", "right"));
  for (int i = 0; i < 60; ++i) ASSERT_EQ(swarm.done(leader(), create_service("s" + std::to_string(i))).code(), 0U);
  swarm.pass(1s);
  for (const auto& host : swarm.hosts()) {
    ASSERT_GT(host->log->snapshots()->back().value(), first.index());
    host->kill();
  }
  for (const auto& host : swarm.hosts()) host->start(TestHost::Start::joins);
  expect_remembered(first);
}

TEST_F(CommandIdsTest, TheIdOfARefusedCommandIsFree) {
  ASSERT_NE(swarm.done(leader(), secret("once", "")).code(), 0U);
  EXPECT_EQ(swarm.done(leader(), secret("once", "right")).code(), 0U);
}

TEST_F(CommandIdsTest, OnlyChosenIdsGetAFingerprintAndItNeedsTheClustersKey) {
  EXPECT_EQ(origin_at(swarm.done(leader(), create_service("web")).index()).command_fingerprint(), "");
  const Command command = secret("once", "right");
  const std::string logged = origin_at(swarm.done(leader(), command).index()).command_fingerprint();
  ASSERT_EQ(logged.size(), 22U);
  const std::vector<FingerprintKey> guessed{{logged.substr(2, 4), ""}};
  EXPECT_TRUE(contradicts(logged, command, guessed)) << "the right guess cannot be confirmed without the key";
}

// A manager of 0.2 digests whatever a RememberedCommand contains, and drops the other list.
TEST_F(CommandIdsTest, TheStateDigestDoesNotCoverFingerprints) {
  ASSERT_EQ(swarm.done(leader(), secret("once", "right")).code(), 0U);
  Snapshot snapshot;
  leader().read([&](const View& view) { snapshot = view.to_snapshot(); });
  ASSERT_EQ(snapshot.command_fingerprints_size(), snapshot.commands_size());
  for (const RememberedCommand& command : snapshot.commands()) EXPECT_EQ(command.fingerprint(), "");
  snapshot.clear_command_fingerprints();
  EXPECT_EQ(View::from_snapshot(snapshot).state_digest(), snapshot.state_digest());
}

TEST(CommandFingerprint, AfterItsKeyIsGoneOnlyAnotherKindOfCommandContradictsIt) {
  Command first = create_service("web"), other = create_service("db"), removal;
  removal.mutable_remove_service();
  for (Command* command : {&first, &other, &removal}) {
    command->set_id("once");
    set_request_digest(*command);
  }
  const std::vector<FingerprintKey> before{{"aaaa", "old"}}, both{{"bbbb", "new"}, before[0]}, after{both[0]};
  const std::string logged = command_fingerprint(first, before);
  for (const auto& keys : {before, both, after}) {
    EXPECT_FALSE(contradicts(logged, first, keys));
    EXPECT_TRUE(contradicts(logged, removal, keys));
  }
  EXPECT_TRUE(contradicts(logged, other, both));
  EXPECT_FALSE(contradicts(logged, other, after));
}

}  // namespace
}  // namespace skein::test
