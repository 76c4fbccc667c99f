// The kernel's rules still change in a process with thousands of open files, and after the end of that of nftables.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/select.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <vector>

#include "events/base/files.h"
#include "events/base/text.h"
#include "events/base/unique_fd.h"
#include "netmesh/kernel/kernel_plane.h"
#include "netmesh/kernel/nft.h"
#include "tests/netmesh/echo.h"
#include "tests/netmesh/lab.h"
#include "tests/netmesh/swarm_lab.h"

namespace skein::mesh {
namespace {

// Until new files have numbers that select() cannot take.
std::vector<UniqueFd> open_many() {
  struct rlimit limit {};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = std::min<rlim_t>(limit.rlim_max, 4 * FD_SETSIZE);
  ::setrlimit(RLIMIT_NOFILE, &limit);
  std::vector<UniqueFd> files;
  do {
    files.emplace_back(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  } while (files.back() && files.back().get() < FD_SETSIZE + 10);
  return files;
}

TEST(ManyDescriptors, RulesOfNodeAndTasksStillChange) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    auto plane = lab.open_plane();
    ASSERT_TRUE(plane->apply({1, {sandbox(1)}}));
    const std::vector<UniqueFd> files = open_many();
    ASSERT_GE(files.back().get(), FD_SETSIZE);
    WantedNetwork wanted{2, {sandbox(1), sandbox(2)}};
    wanted.sandboxes[1].ports = {ingress_port(8080, 80)};
    for (int i = 0; i < 3; ++i) {
      const auto seen = plane->apply(wanted);
      ASSERT_TRUE(seen) << seen.refusal().text;
      EXPECT_THAT(seen->problems, testing::IsEmpty());
    }
  });
}

// From the start, so that the process is a child whichever test has started it.
const bool kAdoptsOrphans = ::prctl(PR_SET_CHILD_SUBREAPER, 1) == 0;

TEST(NftProcess, IsStartedAgainAfterItsEnd) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    auto plane = lab.open_plane();
    ASSERT_TRUE(plane->apply({1, {sandbox(1)}}));
    Result<Nft> nft = Nft::open("ip");
    const RuleSet before = *nft->read();
    int killed = 0;
    for (const auto& thread : std::filesystem::directory_iterator{"/proc/self/task"})
      for (const std::string& child : split_items(read_text(thread.path() / "children"), " "))
        if (read_text("/proc/" + child + "/comm") == "skein-nftables\n" && ::kill(std::stoi(child), SIGKILL) == 0)
          ++killed;
    ASSERT_TRUE(kAdoptsOrphans);
    ASSERT_GE(killed, 1);  // with those that ended when they were idle
    EXPECT_NE(before, RuleSet{});
    EXPECT_EQ(*nft->read(), before);
  });
}

}  // namespace
}  // namespace skein::mesh
