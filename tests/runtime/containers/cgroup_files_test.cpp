// What control groups offer and count, read from files as both versions have them.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "events/base/files.h"
#include "runtime/containers/processes/cgroup_lock.h"
#include "runtime/containers/processes/cgroup_support.h"
#include "runtime/containers/processes/usage.h"

namespace skein {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

class CgroupFiles : public ::testing::Test {
 protected:
  CgroupFiles() { mount_ = ::mkdtemp((::testing::TempDir() + "cgroups-XXXXXX").data()); }
  ~CgroupFiles() override { std::filesystem::remove_all(mount_); }
  void add(const std::string& file, const std::string& text = "") {
    std::filesystem::create_directories(std::filesystem::path{mount_ + "/" + file}.parent_path());
    std::ofstream{mount_ + "/" + file} << text;
  }

  std::string mount_;
};

TEST(OwnCgroup, IsRejoinedWithoutAChange) {
  const std::string before = read_text("/proc/self/cgroup");
  std::string checked;
  for (int call = 0; call < 2; ++call) EXPECT_TRUE(rejoin_own_cgroup(*Cgroups::detect("/skein"), checked));
  EXPECT_EQ(read_text("/proc/self/cgroup"), before);
}

TEST_F(CgroupFiles, OfAnotherGroupAtTheOwnPathAreNotWritten) {
  add("memory/memory.limit_in_bytes");
  const Cgroups cgroups = *Cgroups::detect("/skein", mount_);
  const std::string file = cgroups.own_folder() + "/cgroup.procs", others = "1" + std::to_string(::getpid()) + "\n";
  add(file.substr(mount_.size()), others);
  std::string checked = "/a/former/group/cgroup.procs";
  for (int call = 0; call < 2; ++call) EXPECT_FALSE(rejoin_own_cgroup(cgroups, checked));
  EXPECT_EQ(read_text(file), others);
}

TEST_F(CgroupFiles, OfVersion1TellWhatIsSupported) {
  for (const char* file : {"memory/memory.limit_in_bytes", "memory/memory.soft_limit_in_bytes",
                           "memory/memory.oom_control", "memory/memory.kmem.tcp.limit_in_bytes", "cpu/cpu.shares",
                           "cpuset/cpuset.cpus", "pids/cgroup.procs", "blkio/blkio.throttle.read_bps_device",
                           "blkio/blkio.throttle.write_bps_device", "blkio/blkio.throttle.read_iops_device"})
    add(file);
  const CgroupSupport has = read_cgroup_support("/skein", mount_);
  EXPECT_FALSE(has.unified);
  EXPECT_TRUE(has.memory && has.oom_kill_disable && has.cpu_shares && has.cpuset && has.pids && has.read_bps);
  EXPECT_FALSE(has.swap || has.cpu_quota || has.swappiness || has.disk_weight);
  EXPECT_THAT(cgroup_warnings(has), ElementsAre("WARNING: No swap limit support", "WARNING: No cpu cfs quota support",
                                                "WARNING: No cpu cfs period support",
                                                "WARNING: No blkio throttle.write_iops_device support"));
}

TEST_F(CgroupFiles, OfVersion2TellWhatIsSupported) {
  add("cgroup.controllers", "cpuset cpu io memory pids\n");
  add("skein/memory.swap.max", "max\n");
  const CgroupSupport all = read_cgroup_support("/skein", mount_);
  EXPECT_TRUE(all.unified && all.memory && all.swap && all.cpu_quota && all.cpuset && all.pids && all.disk_weight);
  EXPECT_FALSE(all.oom_kill_disable || all.swappiness || all.kernel_memory_tcp) << "version 2 has none";
  EXPECT_THAT(cgroup_warnings(all), IsEmpty());
  add("cgroup.controllers", "cpu memory pids\n");
  EXPECT_THAT(cgroup_warnings(read_cgroup_support("/other", mount_)),
              ElementsAre("WARNING: No swap limit support", "WARNING: No cpuset support",
                          "WARNING: No io.weight support", "WARNING: No io.weight (per device) support",
                          "WARNING: No io.max (rbps) support", "WARNING: No io.max (wbps) support",
                          "WARNING: No io.max (riops) support", "WARNING: No io.max (wiops) support"));
}

ControlFile files(std::map<std::string, std::string> texts) {
  return [texts = std::move(texts)](const char* controller, const char* file) {
    const auto found = texts.find(std::string{controller} + "/" + file);
    return found == texts.end() ? std::string{} : found->second;
  };
}

TEST(CgroupUsage, OfVersion1HasAllCounters) {
  const Usage usage =
      cgroup_usage(false, files({{"cpuacct/cpuacct.usage", "300\n"},
                                 {"cpuacct/cpuacct.usage_percpu", "100 200 \n"},
                                 {"cpuacct/cpuacct.stat", "user 1\nsystem 2\n"},
                                 {"cpu/cpu.stat", "nr_periods 7\nnr_throttled 3\nthrottled_time 5000\n"},
                                 {"memory/memory.usage_in_bytes", "4096\n"},
                                 {"memory/memory.max_usage_in_bytes", "8192\n"},
                                 {"memory/memory.failcnt", "9\n"},
                                 {"memory/memory.limit_in_bytes", "65536\n"},
                                 {"memory/memory.stat", "cache 1\nhierarchical_memory_limit 65536\ntotal_cache 2\n"},
                                 {"pids/pids.current", "2\n"},
                                 {"pids/pids.max", "max\n"},
                                 {"blkio/blkio.throttle.io_service_bytes", "8:0 Read 10\n8:0 Write 20\nTotal 30\n"}}));
  EXPECT_EQ(usage.cpu_ns, 300U);
  EXPECT_THAT(usage.each_cpu_ns, ElementsAre(100, 200));
  EXPECT_EQ(usage.throttling.periods, 7U);
  EXPECT_EQ(usage.throttling.throttled_ns, 5000U);
  EXPECT_EQ(usage.memory_peak_bytes, 8192U);
  EXPECT_EQ(usage.memory_failures, 9U);
  EXPECT_THAT(usage.memory_counters,
              ElementsAre(Pair("cache", 1), Pair("hierarchical_memory_limit", 65536), Pair("total_cache", 2)));
  EXPECT_EQ(usage.pids_max, 0U) << "unbounded";
  ASSERT_EQ(usage.disk_bytes.size(), 2U) << "without the total";
  EXPECT_EQ(usage.disk_bytes[1].major, 8U);
  EXPECT_EQ(usage.disk_bytes[1].operation, "Write");
  EXPECT_EQ(usage.disk_bytes[1].count, 20U);
}

TEST(CgroupUsage, OfVersion2HasAllCounters) {
  const Usage usage =
      cgroup_usage(true, files({{"cpu/cpu.stat",
                                 "usage_usec 3\nuser_usec 1\nsystem_usec 2\nnr_periods 7\nnr_throttled 3\n"
                                 "throttled_usec 5\n"},
                                {"memory/memory.current", "4096\n"},
                                {"memory/memory.max", "max\n"},
                                {"memory/memory.events", "max 4\noom 1\noom_kill 1\n"},
                                {"memory/memory.stat",
                                 "anon 1\nkernel_stack 2\nworkingset_refault_anon 3\n"
                                 "workingset_refault_file 4\n"},
                                {"io/io.stat", "8:16 rbytes=10 wbytes=20 rios=1 wios=2 dbytes=0 dios=0\n"},
                                {"pids/pids.max", "max\n"}}));
  EXPECT_EQ(usage.cpu_ns, 3000U);
  EXPECT_EQ(usage.throttling.throttled_periods, 3U);
  EXPECT_EQ(usage.throttling.throttled_ns, 5000U);
  EXPECT_EQ(usage.memory_failures, 1U);
  EXPECT_EQ(usage.memory_counters.at("kernel_stack"), 2U);
  EXPECT_EQ(usage.memory_counters.at("workingset_refault"), 7U);
  EXPECT_EQ(usage.pids_max, UINT64_MAX) << "as Docker says it";
  ASSERT_EQ(usage.disk_bytes.size(), 2U);
  EXPECT_EQ(usage.disk_bytes[0].minor, 16U);
  EXPECT_EQ(usage.disk_bytes[0].operation, "read");
  EXPECT_EQ(usage.disk_bytes[1].count, 20U);
}

}  // namespace
}  // namespace skein
