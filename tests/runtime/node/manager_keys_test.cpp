#include "runtime/swarm/manager_keys.h"

#include "events/domain/decision.h"
#include "events/store/memory_log.h"
#include "tests/runtime/identity/swarm_fixture.h"

namespace skein {
namespace {

using namespace test;

// A manager's keys and a log that holds the swarm's unlock key.
class ManagerKeysTest : public FilesTest {
 protected:
  ManagerKeysTest() {
    const Issued node = issue(*make_root_ca(kNow), MANAGER);
    lock_ = *KeyLock::open(dir_, "");
    identity_ = *NodeIdentity::create(dir_ / "certificates", {node.key_pem, node.chain_pem, node.chain_pem, {}}, {});
    AppendGroup group;
    group.payloads = {key_};
    EXPECT_TRUE(log_.append(group));
    keys_.emplace(ManagerKeys::Parts{log_, *lock_, *identity_});
  }
  View state(bool locked, std::uint64_t index = 7) const {
    Snapshot snapshot;
    snapshot.set_index(index);
    snapshot.mutable_cluster()->set_id(kClusterId);
    if (locked) snapshot.mutable_cluster()->set_unlock_key_payload(key_.digest());
    return View::from_snapshot(snapshot);
  }

  SeededRng rng_{1};
  const Payload key_ = detach("SWMKEY-1-abc", rng_);
  MemoryLog log_;
  std::unique_ptr<KeyLock> lock_;
  std::unique_ptr<NodeIdentity> identity_;
  std::optional<ManagerKeys> keys_;
};

TEST_F(ManagerKeysTest, AnOldStateDoesNotTurnTheLockBeforeItIsTheNewest) {
  keys_->restart(state(true));
  EXPECT_FALSE(KeyLock::is_locked(dir_));
  keys_->begin(state(true));
  EXPECT_TRUE(KeyLock::is_locked(dir_));
}

// With other managers about, a start does not wait until the old log is folded. In it stands a lock that was turned off
// since, and its key is erased.
TEST_F(ManagerKeysTest, ALockIsFollowedOnceAllThatTheLogHadIsFolded) {
  AppendGroup snapshot;
  snapshot.restart_after = LogPosition{LogIndex{9}, Term{1}, 0, std::string(32, 'd')};
  ASSERT_TRUE(log_.append(snapshot));
  ASSERT_TRUE(log_.erase_payload(key_.digest()));
  ManagerKeys keys{{log_, *lock_, *identity_}};
  keys.restart(state(true));
  testing::internal::CaptureStdout();  // where the log of a test goes
  keys.begin(state(true));
  EXPECT_EQ(testing::internal::GetCapturedStdout(), "");
  EXPECT_FALSE(KeyLock::is_locked(dir_));

  ASSERT_TRUE(lock_->follow("SWMKEY-1-abc", *identity_));
  keys.follow({Aggregate::cluster, kClusterId, false, state(false).cluster()});
  EXPECT_TRUE(KeyLock::is_locked(dir_)) << "opened by an old state";
  keys.restart(state(false, 9));
  EXPECT_FALSE(KeyLock::is_locked(dir_));
}

TEST_F(ManagerKeysTest, AStateThatTakesThePlaceOfRecordsTurnsTheLock) {
  keys_->begin(state(false));
  EXPECT_FALSE(KeyLock::is_locked(dir_));
  keys_->restart(state(true));
  EXPECT_TRUE(KeyLock::is_locked(dir_));
  keys_->restart(state(false));
  EXPECT_FALSE(KeyLock::is_locked(dir_));
}

}  // namespace
}  // namespace skein
