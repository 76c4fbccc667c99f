// Execs that nobody starts are limited, and forgotten by age and with their container.
#include <gmock/gmock.h>

#include "runtime/containers/exec_table.h"
#include "runtime/containers/processes/cgroups.h"
#include "tests/runtime/containers/fixture.h"

namespace skein {
namespace {

class ExecLimitsTest : public ExecutorTest {
 protected:
  Crun crun_{"", "", root_, Cgroups::detect(cgroup_parent_)->mode()};
  Watcher watcher_;
  const ExecRequest request_{.argv = {"true"}};
};

TEST_F(ExecLimitsTest, AContainerHasALimitOfItsOwn) {
  ExecTable execs{crun_, watcher_};
  for (int n = 0; n < 10'000; ++n) ASSERT_TRUE(execs.make("one", request_));
  const auto refused = execs.make("one", request_);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.refusal().text, testing::HasSubstr("at most 10000 execs"));
  EXPECT_TRUE(execs.make("other", request_));
}

TEST_F(ExecLimitsTest, TheirMemoryIsLimitedAndIsFreedWithTheirContainer) {
  ExecTable execs{crun_, watcher_};
  const ExecRequest large{.argv = {std::string(std::size_t{33} << 20, 'x')}};
  const auto first = execs.make("one", large), refused = execs.make("other", large);
  ASSERT_TRUE(first && !refused);
  EXPECT_THAT(refused.refusal().text, testing::HasSubstr("at most 64 MiB"));
  EXPECT_THAT(execs.ids("one"), testing::ElementsAre(*first));
  execs.forget_container("one");
  EXPECT_EQ(execs.state(*first).refusal().code, Errc::not_found);
  EXPECT_TRUE(execs.make("other", large));
}

TEST_F(ExecLimitsTest, AnOldOneIsForgottenAndMakesRoom) {
  ExecTable execs{crun_, watcher_, {.waiting = 1, .wait = std::chrono::seconds{0}}};
  const auto first = execs.make("one", request_);
  ASSERT_TRUE(first);
  EXPECT_FALSE(execs.state(*first));
  EXPECT_THAT(execs.ids("one"), testing::IsEmpty());
  EXPECT_TRUE(execs.make("one", request_));
}

}  // namespace
}  // namespace skein
