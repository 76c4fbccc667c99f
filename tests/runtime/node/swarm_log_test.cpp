// What becomes of a manager's log when the swarm is begun anew.
#include "runtime/swarm/swarm_log.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "actors/manager/restored_manager.h"
#include "events/base/epoch.h"
#include "events/raft/succession.h"
#include "events/store/memory_log.h"

namespace skein {
namespace {

namespace fs = std::filesystem;

const IssuedAt kOld{Term{7}, LogIndex{40}};
const IssuedAt kNew{next_epoch(Term{7}), LogIndex{50}};

void write_state(EventLog& log, Term term, const std::string& membership) {
  AppendGroup group;
  group.hard_state = HardState{term, "", {}, membership};
  ASSERT_TRUE(log.append(group));
}

std::string members(const std::vector<std::string>& ids) {
  return raft::MembershipHistory{raft::Membership::of_voters(ids)}.serialized();
}

TEST(SwarmLog, IsLeftBehindWhenTheCertificateIsOfALaterCluster) {
  MemoryLog log;
  EXPECT_FALSE(is_left_behind(log, kNew)) << "an empty one belongs to nobody";
  write_state(log, Term{7}, members({"a", "b"}));
  EXPECT_FALSE(is_left_behind(log, kOld));
  EXPECT_FALSE(is_left_behind(log, {})) << "a certificate of an earlier release";
  EXPECT_TRUE(is_left_behind(log, kNew));
}

TEST(SwarmLog, AnEmptyOneBeginsInTheClusterOfTheCertificate) {
  MemoryLog log;
  ASSERT_TRUE(begin_after(log, kNew));
  EXPECT_EQ(log.hard_state().term, kNew.term);
  EXPECT_FALSE(is_left_behind(log, kNew));
  ASSERT_TRUE(begin_after(log, kOld));
  EXPECT_EQ(log.hard_state().term, kNew.term) << "a term never falls";
}

TEST(SwarmLog, OfABackupGoesOnApartFromASwarmThatLives) {
  MemoryLog log;
  write_state(log, Term{7}, members({"a", "b", "c"}));
  const Result<Term> term = continue_apart(log, "b", "192.0.2.1:2377", WallTime{1'800'000'000'000'000'000});
  ASSERT_TRUE(term);
  const raft::MembershipHistory now = raft::MembershipHistory::parse(log.hard_state().membership);
  EXPECT_EQ(now.now().voters(), std::vector<std::string>{"b"});
  EXPECT_FALSE(raft::Succession::parse(log.hard_state().membership).left_anybody());
  EXPECT_EQ(log.hard_state().term, *term);
  EXPECT_GT(*term, Term{7});
  EXPECT_EQ(epoch_of(*term), epoch_of(Term{7})) << "only a later epoch replaces a cluster";
}

TEST(SwarmLog, OfABackupGoesOnInALaterEpochThanAnyThatWasBegunSince) {
  const WallTime now{1'800'000'000'000'000'000};
  const WallTime next_minute{now.ns + 60'000'000'000};
  MemoryLog log;
  write_state(log, Term{7}, members({"a", "b", "c"}));
  ASSERT_TRUE(prepare_replacement(log, {}, now));
  EXPECT_EQ(managers_in(log).size(), 3U);
  const Term restored = next_epoch(log.hard_state().term);
  EXPECT_GT(restored, next_epoch(next_epoch(Term{7}))) << "forced twice since the backup";
  MemoryLog again;
  write_state(again, Term{7}, members({"a", "b", "c"}));
  ASSERT_TRUE(prepare_replacement(again, {}, next_minute));
  EXPECT_GT(next_epoch(again.hard_state().term), restored) << "the same backup was restored before";
  ASSERT_TRUE(prepare_replacement(again, {}, now));
  EXPECT_GT(next_epoch(again.hard_state().term), restored) << "a clock that goes back changes nothing";
}

TEST(SwarmLog, IsKeptWithWhatOpensIt) {
  std::string root = testing::TempDir() + "/skein-log-XXXXXX";
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  const std::string dir = root + "/swarm";
  fs::create_directories(dir + "/certificates");
  fs::create_directories(dir + "/log");
  for (const char* name : {"/certificates/swarm-node.key", "/data.key", "/node.json", "/log/data.mdb"})
    std::ofstream{dir + name} << name;
  const WallTime now{1'700'000'000'000'000'000};
  const Result<std::string> kept = keep_aside(dir, now);
  ASSERT_TRUE(kept) << kept.refusal().text;
  EXPECT_EQ(*kept, dir + ".left-behind-20231114T221320Z");
  for (const char* name : {"/certificates/swarm-node.key", "/data.key", "/node.json", "/log/data.mdb"})
    EXPECT_TRUE(fs::exists(*kept + name)) << name;
  EXPECT_FALSE(fs::exists(dir + "/log"));
  EXPECT_TRUE(fs::exists(dir + "/data.key")) << "the next log is opened by it, too";
  EXPECT_EQ(fs::status(*kept).permissions(), fs::perms::owner_all);
  fs::create_directories(dir + "/log");
  EXPECT_NE(*keep_aside(dir, now), *kept);
  fs::remove_all(root);
}

}  // namespace
}  // namespace skein
