#include "runtime/api/json/containers/discarded_limits.h"

namespace skein {
namespace {

struct Discarded {
  const char* option;
  bool possible;
  const char* warning;  // options that belong together have the same one, which is given once
};

void discard_options(const CgroupSupport& has, StandaloneWanted& wanted) {
  const Discarded all[] = {
      {"MemorySwappiness", has.swappiness,
       "Your kernel does not support memory swappiness capabilities or the cgroup is not mounted. "
       "Memory swappiness discarded."},
      {"MemoryReservation", has.memory_reservation,
       "Your kernel does not support memory soft limit capabilities or the cgroup is not mounted. "
       "Limitation discarded."},
      {"OomKillDisable", has.oom_kill_disable,
       "Your kernel does not support OomKillDisable. OomKillDisable discarded."},
      {"CpuShares", has.cpu_shares,
       "Your kernel does not support CPU shares or the cgroup is not mounted. Shares discarded."},
      {"CpuPeriod", has.cpu_quota, "Your kernel does not support CPU CFS scheduler. CPU period/quota discarded."},
      {"CpuQuota", has.cpu_quota, "Your kernel does not support CPU CFS scheduler. CPU period/quota discarded."},
      {"CpusetCpus", has.cpuset, "Your kernel does not support cpuset or the cgroup is not mounted. Cpuset discarded."},
      {"CpusetMems", has.cpuset, "Your kernel does not support cpuset or the cgroup is not mounted. Cpuset discarded."},
      {"BlkioDeviceReadBps", has.read_bps,
       "Your kernel does not support BPS Block I/O read limit or the cgroup is not mounted. "
       "Block I/O BPS read limit discarded."},
      {"BlkioDeviceWriteBps", has.write_bps,
       "Your kernel does not support BPS Block I/O write limit or the cgroup is not mounted. "
       "Block I/O BPS write limit discarded."},
      {"BlkioDeviceReadIOps", has.read_iops,
       "Your kernel does not support IOPS Block read limit or the cgroup is not mounted. "
       "Block I/O IOPS read limit discarded."},
      {"BlkioDeviceWriteIOps", has.write_iops,
       "Your kernel does not support IOPS Block write limit or the cgroup is not mounted. "
       "Block I/O IOPS write limit discarded."}};
  for (const auto& [option, possible, warning] : all) {
    if (possible || wanted.spec.options.erase(option) == 0) continue;
    if (wanted.warnings.empty() || wanted.warnings.back() != warning) wanted.warnings.emplace_back(warning);
  }
}

void discard_memory(const CgroupSupport& has, StandaloneWanted& wanted) {
  Resources& limits = *wanted.spec.common.mutable_spec()->mutable_resources()->mutable_limits();
  if (limits.memory_bytes() > 0 && !has.memory) {
    wanted.warnings.emplace_back(
        "Your kernel does not support memory limit capabilities or the cgroup is not mounted. Limitation discarded.");
    limits.clear_memory_bytes();
    wanted.spec.options.erase("MemorySwap");
  }
  if (limits.memory_bytes() == 0 || has.swap || wanted.spec.options.value("MemorySwap", std::int64_t{0}) == -1) return;
  wanted.warnings.emplace_back(
      "Your kernel does not support swap limit capabilities or the cgroup is not mounted. "
      "Memory limited without swap.");
  wanted.spec.options["MemorySwap"] = -1;
}

void discard_processes(const CgroupSupport& has, StandaloneWanted& wanted) {
  Resources& limits = *wanted.spec.common.mutable_spec()->mutable_resources()->mutable_limits();
  if (limits.pids() == 0 || has.pids) return;
  wanted.warnings.emplace_back(
      "Your kernel does not support PIDs limit capabilities or the cgroup is not mounted. PIDs limit discarded.");
  limits.clear_pids();
}

}  // namespace

void discard_limits(const CgroupSupport& has, StandaloneWanted& wanted) {
  discard_memory(has, wanted);
  discard_options(has, wanted);
  discard_processes(has, wanted);
  const bool limited = wanted.spec.common.spec().resources().limits().memory_bytes() > 0;
  if (wanted.spec.options.value("OomKillDisable", false) && !limited)
    wanted.warnings.emplace_back(
        "OOM killer is disabled for the container, but no memory limit is set, this can result in the system running "
        "out of resources.");
}

}  // namespace skein
