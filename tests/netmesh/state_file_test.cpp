// The file with the leader's last network state.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "netmesh/plan/memory.h"

namespace skein::mesh {
namespace {

TEST(NetworkStateFile, HasAllButTheKeys) {
  NetworkState state;
  ASSERT_TRUE(state.ParseFromString("\x78\x01"));  // field 15, of a later release
  state.set_index(7);
  state.add_nodes()->set_id("node");
  state.add_tasks()->set_name(std::string(300, 't'));
  const std::string expected = state.SerializeAsString();
  for (const char* key : {"first key", "second key"}) state.add_keys()->set_key(key);
  const std::string path = testing::TempDir() + "skein-network-state-" + std::to_string(::getpid());
  ASSERT_TRUE(save_network_state(path, state));
  std::ifstream file{path};
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>{file}, {}), expected);
  std::filesystem::remove(path);
}

}  // namespace
}  // namespace skein::mesh
