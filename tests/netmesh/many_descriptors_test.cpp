// A process with thousands of open files, as the leader of a large swarm: its kernel's rules still change.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/select.h>

#include <algorithm>
#include <vector>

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
    for (int i = 0; i < 3; ++i) {  // the numbers come back
      const auto seen = plane->apply(wanted);
      ASSERT_TRUE(seen) << seen.refusal().text;
      EXPECT_THAT(seen->problems, testing::IsEmpty());
    }
    std::vector<Nft> held;
    Result<Nft> next = Nft::open("ip");
    for (; next; next = Nft::open("ip")) held.push_back(*std::move(next));
    EXPECT_GT(held.size(), 10U);
    EXPECT_EQ(next.refusal().text, "libnftables: no file descriptor below 1024 is free") << "instead of the end";
  });
}

TEST(ManyDescriptors, OneSweepChangesMoreTablesThanLowNumbersAreLeft) {
  if (const auto why = why_no_lab(); !why.empty()) GTEST_SKIP() << "skipped: " << why;
  in_lab([](Lab& lab) {
    SwarmLab swarm{lab, 1, "nftables"};
    swarm.add_network(1, "blue");
    swarm.add_service("web", {1});
    for (int task = 11; task < 36; ++task) swarm.add_task(1, task, "web");
    swarm.apply();
    const std::vector<UniqueFd> files = open_many();
    std::vector<Nft> held;
    for (Result<Nft> next = Nft::open("ip"); next; next = Nft::open("ip")) held.push_back(*std::move(next));
    ASSERT_GT(held.size(), 5U);
    held.erase(held.end() - 5, held.end());
    swarm.serve(11, false);
    EXPECT_THAT(swarm.problems(1), testing::IsEmpty());
    EXPECT_GE(swarm.last_steps(1).size(), 25U);
  });
}

}  // namespace
}  // namespace skein::mesh
