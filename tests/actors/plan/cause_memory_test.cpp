#include "actors/plan/service/cause_memory.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace skein::plan {
namespace {

TEST(CauseMemoryTest, NodesThatComeAndGoDoNotFillIt) {
  constexpr std::uint64_t kNodes = 10'000;
  const auto id_of = [](std::uint64_t index) { return "node" + std::to_string(index); };
  const auto state = std::make_shared<const Node>();
  CauseMemory memory;
  for (std::uint64_t index = 1; index <= kNodes; ++index) memory.node_changed(id_of(index), state, index);
  EXPECT_LE(state.use_count(), 4097);
  EXPECT_EQ(memory.of_node(Cause::NODE_REMOVED, Service{}, id_of(kNodes), nullptr).index, kNodes);
  EXPECT_EQ(memory.of_node(Cause::NODE_REMOVED, Service{}, id_of(1), nullptr).index, 0U) << "unknown, not wrong";
}

}  // namespace
}  // namespace skein::plan
