// Not among the unit tests, because qemu for arm64 programs cannot share memory between processes.
#include "runtime/system/process.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>

#include "events/base/files.h"
#include "runtime/system/work_pool.h"

namespace skein {
namespace {

TEST(DetachedProcess, IsNoChildAndOutlivesTheThreadThatStartedIt) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
  const UniqueFd ours{ends[0]};
  const Result<pid_t> pid = on_scratch_thread([&] {
    const UniqueFd theirs{ends[1]};
    Result<pid_t> started = spawn_detached({.argv = {"/bin/sh", "-c", "read word <&3; echo $word $$ >&3"},
                                            .extra_env = {},
                                            .sync_fd = theirs.get(),
                                            .output_path = {}});
    EXPECT_FALSE(thread_has_children());
    return started;
  });
  ASSERT_TRUE(pid);
  ASSERT_TRUE(write_all(ours.get(), "alive\n"));
  EXPECT_EQ(read_all(ours.get()), "alive " + std::to_string(*pid) + "\n");
}

TEST(DetachedProcess, ThatCannotBeStartedIsRefusedWithTheCause) {
  on_scratch_thread([] {
    const Result<pid_t> pid = spawn_detached({.argv = {"/missing"}, .extra_env = {}, .output_path = {}});
    ASSERT_FALSE(pid);
    EXPECT_EQ(pid.refusal().text, "cannot start /missing: No such file or directory");
    EXPECT_FALSE(thread_has_children());
  });
}

}  // namespace
}  // namespace skein
