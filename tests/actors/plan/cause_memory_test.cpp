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

TEST(CauseMemoryTest, ALaterRecordOfATaskIsNotItsEnd) {
  Task preparing;
  preparing.set_desired(TASK_READY);
  preparing.mutable_status()->set_state(TASK_PREPARING);
  Task rejected = preparing;
  rejected.mutable_status()->set_state(TASK_REJECTED);
  rejected.set_revision(314);
  Task told_to_run = rejected;
  told_to_run.set_desired(TASK_RUNNING);
  told_to_run.set_revision(320);

  CauseMemory memory;
  EXPECT_EQ(memory.of_task(Cause::TASK_ENDED, told_to_run).index, 0U) << "a new leader does not know it";
  memory.task_changed(&preparing, rejected);
  memory.task_changed(&rejected, told_to_run);
  EXPECT_EQ(memory.of_task(Cause::TASK_ENDED, told_to_run).index, 314U);
}

}  // namespace
}  // namespace skein::plan
