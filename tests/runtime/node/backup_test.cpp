#include "runtime/swarm/backup.h"

#include <gmock/gmock.h>
#include <sys/stat.h>

#include "events/domain/decision.h"
#include "runtime/identity/key_lock.h"
#include "runtime/swarm/node_file.h"
#include "tests/runtime/identity/swarm_fixture.h"

namespace skein {
namespace {

using namespace test;

// The folder of a manager whose log holds one payload.
class BackupTest : public FilesTest {
 protected:
  BackupTest() {
    std::filesystem::create_directories(swarm_);
    const RootCa root = *make_root_ca(kNow);
    const Issued node = issue(root, MANAGER);
    lock_ = *KeyLock::open(swarm_, "");
    identity_ = *NodeIdentity::create(swarm_ + "/certificates", {node.key_pem, node.chain_pem, root.cert_pem, {}}, {});
    NodeFile file;
    file.node_id = node.node_id;
    file.cluster_id = kClusterId;
    EXPECT_TRUE(write_node_file(swarm_ + "/node.json", file));
    log_ = open(swarm_, lock_->data_key());
    AppendGroup group;
    group.payloads = {payload_};
    EXPECT_TRUE(log_->append(group));
  }
  static std::unique_ptr<JournaledLog> open(const std::string& swarm, const DataKey& key) {
    LmdbLog::Options options;
    options.directory = swarm + "/log";
    options.data_key = key;
    auto log = JournaledLog::open(options);
    EXPECT_TRUE(log) << log.refusal().text;
    return log ? *std::move(log) : nullptr;
  }

  SeededRng rng_{1};
  const Payload payload_ = detach("the secret of the house", rng_);
  const std::string swarm_ = dir_ / "swarm", file_ = dir_ / "backup", restored_ = dir_ / "restored";
  const BackupFile sealed_{file_, "the key of the backup"};
  std::unique_ptr<KeyLock> lock_;
  std::unique_ptr<NodeIdentity> identity_;
  std::unique_ptr<JournaledLog> log_;
};

TEST_F(BackupTest, BringsEverythingBack) {
  const auto written = write_backup(swarm_, *log_, sealed_);
  ASSERT_TRUE(written) << written.refusal().text;
  struct stat facts {};
  ASSERT_EQ(::stat(file_.c_str(), &facts), 0);
  EXPECT_EQ(facts.st_mode & 0777, 0600u);
  const auto unpacked = unpack_backup(sealed_, restored_);
  ASSERT_TRUE(unpacked) << unpacked.refusal().text;
  const auto lock = KeyLock::open(restored_, "");
  ASSERT_TRUE(lock);
  EXPECT_EQ(open(restored_, (*lock)->data_key())->payload(payload_.digest())->data(), payload_.data());
  const auto identity = NodeIdentity::open(restored_ + "/certificates", (*lock)->pass_phrase());
  ASSERT_TRUE(identity) << identity.refusal().text;
  EXPECT_EQ((*identity)->credentials()->key_pem, identity_->credentials()->key_pem);
  EXPECT_EQ((**read_node_file(restored_ + "/node.json")).cluster_id, kClusterId);
}

TEST_F(BackupTest, OfALockedManagerIsLocked) {
  ASSERT_TRUE(lock_->follow("SWMKEY-1-x", *identity_));
  ASSERT_TRUE(write_backup(swarm_, *log_, sealed_));
  ASSERT_TRUE(unpack_backup(sealed_, restored_));
  EXPECT_FALSE(KeyLock::open(restored_, ""));
  EXPECT_TRUE(KeyLock::open(restored_, "SWMKEY-1-x"));
}

TEST_F(BackupTest, NothingIsOverwritten) {
  write("backup", "precious");
  EXPECT_EQ(write_backup(swarm_, *log_, sealed_).refusal().code, Errc::already_exists);
  EXPECT_EQ(read("backup"), "precious");
  std::filesystem::remove(file_);
  ASSERT_TRUE(write_backup(swarm_, *log_, sealed_));
  EXPECT_EQ(unpack_backup(sealed_, swarm_).refusal().code, Errc::already_exists);
}

// Others may write to the folder: /tmp, say.
TEST_F(BackupTest, APlantedNameLeadsNowhere) {
  write("victim", "precious");
  for (const char* name : {"backup.new", "backup"}) {
    std::filesystem::create_symlink(dir_ / "victim", dir_ / name);
    const auto written = write_backup(swarm_, *log_, sealed_);
    EXPECT_EQ(static_cast<bool>(written), std::string{name} == "backup.new");
    EXPECT_EQ(read("victim"), "precious");
    std::filesystem::remove(file_);
    std::filesystem::remove(dir_ / name);
  }
  std::filesystem::create_symlink(dir_ / "nowhere", file_);
  EXPECT_EQ(write_backup(swarm_, *log_, sealed_).refusal().code, Errc::already_exists);
  EXPECT_FALSE(std::filesystem::exists(dir_ / "nowhere"));
  std::vector<std::string> left;
  for (const auto& entry : std::filesystem::directory_iterator{dir_}) left.push_back(entry.path().filename());
  EXPECT_THAT(left, testing::UnorderedElementsAre("swarm", "victim", "backup")) << "no drafts";
}

TEST_F(BackupTest, OnlyItsKeyOpensIt) {
  ASSERT_TRUE(write_backup(swarm_, *log_, sealed_));
  for (const char* text : {"PRIVATE KEY", "data.key", "CERTIFICATE"}) EXPECT_FALSE(read("backup").contains(text));
  for (const char* key : {"", "another key"}) {
    EXPECT_EQ(unpack_backup({file_, key}, restored_).refusal().code, Errc::forbidden);
    EXPECT_FALSE(std::filesystem::exists(restored_));
  }
}

TEST_F(BackupTest, OneThatIsNotSealedNeedsNoKey) {
  ASSERT_TRUE(write_backup(swarm_, *log_, {file_}));
  EXPECT_TRUE(unpack_backup(sealed_, restored_));
}

TEST_F(BackupTest, HalfASealedBackupRestoresNothing) {
  ASSERT_TRUE(write_backup(swarm_, *log_, sealed_));
  const std::string whole = read("backup");
  for (const std::size_t size : {std::size_t{20}, whole.size() / 2, whole.size() - 1}) {
    std::ofstream{file_, std::ios::trunc} << whole.substr(0, size);
    EXPECT_FALSE(unpack_backup(sealed_, restored_)) << size;
    EXPECT_FALSE(std::filesystem::exists(restored_));
  }
}

TEST_F(BackupTest, HalfABackupRestoresNothing) {
  ASSERT_TRUE(write_backup(swarm_, *log_, {file_}));
  const std::string whole = read("backup");
  for (const std::size_t size : {std::size_t{0}, std::size_t{100}, std::size_t{600}, whole.size() / 2}) {
    std::ofstream{file_, std::ios::trunc} << whole.substr(0, size);
    const auto unpacked = unpack_backup(sealed_, restored_);
    ASSERT_FALSE(unpacked) << size;
    EXPECT_NE(unpacked.refusal().text.find("not a complete backup"), std::string::npos) << unpacked.refusal().text;
    EXPECT_FALSE(std::filesystem::exists(restored_));
  }
}

}  // namespace
}  // namespace skein
