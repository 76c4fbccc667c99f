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

  std::shared_ptr<const SwarmNetworks> changed() {
    state.set_index(state.index() + 1);
    state.mutable_tasks(static_cast<int>(state.index() % 100))->set_name(std::to_string(state.index()));
    return steps.next(state);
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
    return copy.state() ? copy.state()->encoded_state() : "nothing";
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
  ASSERT_TRUE(state.mutable_tasks(0)->MergeFromString("\x78\x02"));
  state.mutable_tasks(1)->set_name(std::string(300, 't'));
  ASSERT_TRUE(file->save(std::make_shared<const SwarmNetworks>(state)));
  for (const std::string& bytes : {read_text(path), loaded_from(read_text(path))}) {
    NetworkState read;
    ASSERT_TRUE(read.ParseFromString(bytes));
    EXPECT_EQ(read.SerializeAsString(), expected());
  }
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

TEST_F(NetworkStateFile, GetsOnlyTheDifferenceForAStateThatSharesNothing) {
  change();
  const std::string before = read_text(path);
  steps = {};
  state.mutable_tasks()->RemoveLast();
  change();
  EXPECT_THAT(read_text(path), testing::StartsWith(before));
  EXPECT_LT(read_text(path).size(), before.size() + 40);
  EXPECT_EQ(loaded_from(read_text(path)), expected());
}

TEST_F(NetworkStateFile, IsWrittenAnewForAnotherPortOrAfterItsLoss) {
  change();
  state.set_data_path_port(7789);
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
