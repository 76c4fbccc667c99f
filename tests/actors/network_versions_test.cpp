#include "actors/agent/network_versions.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <utility>

namespace skein {
namespace {

std::shared_ptr<const NetworkChanges> random_network_changes(std::mt19937& random, std::uint64_t index) {
  auto changes = std::make_shared<NetworkChanges>();
  changes->set_index(index);
  changes->set_complete(random() % 20 == 0);
  changes->add_tasks_gone(std::to_string(random() % 16));
  MeshTask& task = *changes->add_tasks();
  task.set_id(std::to_string(random() % 16));
  task.set_name(std::to_string(index));
  return changes;
}

TEST(NetworkVersions, EqualsOneFoldAndLeavesHeldStatesAlone) {
  std::mt19937 random{1};
  NetworkVersions versions;
  NetworkState fold;
  std::vector<std::pair<std::shared_ptr<const NetworkState>, std::string>> held;
  for (std::uint64_t index = 1; index < 2000; ++index) {
    NetworkVersions::Changes changes(random() % 3);
    for (auto& each : changes) {
      each = random_network_changes(random, index);
      plan::take_changes(fold, *each);
    }
    const std::weak_ptr<const NetworkState> before = versions.newest();
    const bool is_step = index > 1 && std::ranges::none_of(changes, &NetworkChanges::complete);
    versions.take(changes);
    ASSERT_EQ(versions.last_step().from.lock(), is_step ? before.lock() : nullptr) << index;
    ASSERT_EQ(versions.last_step().changes, is_step ? changes : NetworkVersions::Changes{}) << index;
    held.emplace_back(versions.newest(), fold.SerializeAsString());
    for (const auto& [state, bytes] : held) ASSERT_EQ(state->SerializeAsString(), bytes) << index;
    std::erase_if(held, [&random](const auto&) { return random() % 2 == 0; });
  }
}

TEST(NetworkVersions, CopiesNothingForAReaderOfTheNewestState) {
  NetworkVersions versions;
  versions.take({});
  const std::weak_ptr<const NetworkState> first = versions.newest();
  for (int change = 0; change < 4; ++change) {
    const auto reader = versions.newest();
    versions.take({std::make_shared<NetworkChanges>()});
  }
  EXPECT_EQ(versions.newest(), first.lock());
}

}  // namespace
}  // namespace skein
