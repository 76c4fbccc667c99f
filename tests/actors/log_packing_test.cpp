// When a manager packs its log.
#include "actors/manager/log_packing.h"

#include <gtest/gtest.h>

namespace skein {
namespace {

struct NodeOfRelease {
  NodeRole role;
  const char* version;
};

View cluster_of_releases(std::uint64_t index, const std::vector<NodeOfRelease>& nodes) {
  Snapshot snapshot;
  snapshot.set_index(index);
  for (const NodeOfRelease& each : nodes) {
    Node& node = *snapshot.add_nodes();
    node.set_id("node" + std::to_string(snapshot.nodes_size()));
    if (each.role == MANAGER) snapshot.add_managers()->set_id(node.id());
    node.mutable_description()->set_engine_version(each.version);
  }
  return View::from_snapshot(snapshot);
}

TEST(LogPackingTest, LeavesTheNewestRecords) {
  const auto last = [](std::uint64_t index) { return last_to_pack(cluster_of_releases(index, {{MANAGER, "2"}}), "2"); };
  EXPECT_EQ(last(4096), std::nullopt);
  EXPECT_EQ(last(kUnpackedRecords), std::nullopt);
  EXPECT_EQ(last(kUnpackedRecords + 4096), LogIndex{4096});
}

TEST(LogPackingTest, WaitsUntilAllManagersRunThisRelease) {
  const std::uint64_t index = 2 * kUnpackedRecords;
  EXPECT_FALSE(last_to_pack(cluster_of_releases(index, {{MANAGER, "2"}, {MANAGER, "1"}}), "2"));
  EXPECT_TRUE(last_to_pack(cluster_of_releases(index, {{MANAGER, "2"}, {WORKER, "1"}}), "2"));
}

}  // namespace
}  // namespace skein
