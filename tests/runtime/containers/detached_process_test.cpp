// Not among the unit tests, because qemu for arm64 programs cannot share memory between processes.
#include "runtime/system/process.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include "events/base/files.h"
#include "runtime/system/process_setup.h"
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

TEST(DetachedProcess, IsChangedByItsSetupAndNotStartedIfThatFails) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
  const UniqueFd ours{ends[0]};
  UniqueFd theirs{ends[1]};
  const auto folder = std::filesystem::current_path();
  const ProcessSpec pwd{.argv = {"/bin/pwd"}, .extra_env = {}, .output_path = {}, .out_fd = theirs.get()};
  const Result<pid_t> refused = spawn_detached(pwd, [] { return ::chdir("/dev/null") == 0; });
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.refusal().text, "cannot start /bin/pwd: Not a directory");
  ASSERT_TRUE(spawn_detached(pwd, [] { return ::chdir("/dev") == 0; }));
  theirs.reset();
  EXPECT_EQ(read_all(ours.get()), "/dev\n");
  EXPECT_EQ(std::filesystem::current_path(), folder);
}

}  // namespace
}  // namespace skein
