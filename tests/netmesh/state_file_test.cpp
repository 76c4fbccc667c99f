// The file with the leader's last network state.
#include "netmesh/kernel/state_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <map>
#include <optional>

#include "events/base/files.h"
#include "tests/netmesh/network_steps.h"

namespace skein::mesh {
namespace {

class NetworkStateFile : public testing::Test {
 protected:
  NetworkStateFile() {
    for (int task = 100; task < 200; ++task) state.add_tasks()->set_id(std::to_string(task));
    for (const char* key : {"first secret", "second secret"}) state.add_keys()->set_key(key);
  }
  ~NetworkStateFile() override {
    file.reset();
    std::filesystem::remove(path);
    std::filesystem::remove(copy_path);
  }

  WantedNetwork changed() {
    state.set_index(state.index() + 1);
    state.mutable_tasks(static_cast<int>(state.index() % 100))->set_name(std::to_string(state.index()));
    WantedNetwork wanted;
    wanted.state = std::make_shared<NetworkState>(state);
    steps.take(wanted);
    return wanted;
  }
  void change() { ASSERT_TRUE(file->save(changed())); }

  std::string expected() const {
    NetworkState open = state;
    open.clear_keys();
    return open.SerializeAsString();
  }
  std::string loaded_from(const std::string& bytes) const {
    EXPECT_TRUE(replace_file(copy_path, bytes, Flush::none));
    const StateFile copy{copy_path};
    return copy.state() ? copy.state()->SerializeAsString() : "nothing";
  }

  const std::string path = testing::TempDir() + "skein-network-state-" + std::to_string(::getpid());
  const std::string copy_path = path + "-copy";
  std::optional<StateFile> file{path};
  NetworkState state;
  NetworkSteps steps;
};

TEST_F(NetworkStateFile, HasEachStateWithoutItsKeysAndIsSeldomWrittenAnew) {
  int rewrites = 0;
  for (int step = 0; step < 300; ++step) {
    change();
    const std::string bytes = read_text(path);
    ASSERT_EQ(loaded_from(bytes), expected()) << step;
    ASSERT_THAT(bytes, testing::Not(testing::HasSubstr("secret")));
    ASSERT_LE(bytes.size(), 2 * expected().size());
    rewrites += bytes == expected() ? 1 : 0;
  }
  EXPECT_LT(rewrites, 15);
}

TEST_F(NetworkStateFile, KeepsUnknownAndLongFields) {
  ASSERT_TRUE(state.MergeFromString("\x78\x01"));  // field 15, of a later release
  state.add_tasks()->set_name(std::string(300, 't'));
  WantedNetwork wanted;
  wanted.state = std::make_shared<NetworkState>(state);
  ASSERT_TRUE(file->save(wanted));
  EXPECT_EQ(read_text(path), expected());
  EXPECT_EQ(loaded_from(read_text(path)), expected());
}

TEST_F(NetworkStateFile, IsAPlainStateAfterItIsClosed) {
  change();
  change();
  ASSERT_NE(read_text(path), expected());
  loaded_from(read_text(path));
  EXPECT_EQ(read_text(copy_path), expected()) << "after a crash";
  file.reset();
  EXPECT_EQ(read_text(path), expected());
}

TEST_F(NetworkStateFile, GivesTheLastWholeStateAfterACrashAtAnyByte) {
  std::map<std::size_t, std::string> by_size;
  for (int step = 0; step < 4; ++step) {
    change();
    by_size[read_text(path).size()] = expected();
  }
  const std::string bytes = read_text(path);
  for (std::size_t size = by_size.begin()->first; size < bytes.size(); ++size) {
    const std::string& whole = std::prev(by_size.upper_bound(size))->second;
    ASSERT_EQ(loaded_from(bytes.substr(0, size)), whole) << size;
    const bool loses_only_zeros = bytes.at(size) == '\0';
    if (loses_only_zeros) continue;
    ASSERT_EQ(loaded_from(bytes.substr(0, size) + std::string(bytes.size() - size, '\0')), whole) << size;
  }
  EXPECT_EQ(loaded_from(bytes.substr(0, 5)), "nothing");
  EXPECT_EQ(loaded_from(std::string(100, '\0')), "nothing");
}

TEST_F(NetworkStateFile, IgnoresPartsWithoutTheLastOne) {
  change();
  const std::string before = expected();
  WantedNetwork wanted = changed();
  const auto first = std::make_shared<NetworkChanges>(*wanted.step.changes.front());
  first->set_more(true);
  const auto last = std::make_shared<NetworkChanges>();
  last->set_index(state.index());
  wanted.step.changes = {first, last};
  ASSERT_TRUE(file->save(wanted));
  const std::string bytes = read_text(path);
  EXPECT_EQ(loaded_from(bytes), expected());
  EXPECT_EQ(loaded_from(bytes.substr(0, bytes.size() - 1)), before);
}

TEST_F(NetworkStateFile, IsWrittenAnewAfterAMissedStepOrItsLoss) {
  change();
  (void)changed();
  change();
  EXPECT_EQ(read_text(path), expected());
  std::filesystem::remove(path);
  change();
  EXPECT_EQ(read_text(path), expected());
}

TEST_F(NetworkStateFile, StaysRemoved) {
  change();
  change();
  ASSERT_TRUE(file->remove());
  file.reset();
  EXPECT_FALSE(std::filesystem::exists(path));
}

}  // namespace
}  // namespace skein::mesh
