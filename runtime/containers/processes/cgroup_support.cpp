#include "runtime/containers/processes/cgroup_support.h"

#include <unistd.h>

#include <set>
#include <sstream>

#include "events/base/files.h"

namespace skein {
namespace {

CgroupSupport support_of_v1(const std::string& mount) {
  const auto has = [&](const char* file) { return path_exists(mount + "/" + file); };
  CgroupSupport out;
  out.memory = has("memory/memory.limit_in_bytes");
  out.swap = has("memory/memory.memsw.limit_in_bytes");
  out.memory_reservation = has("memory/memory.soft_limit_in_bytes");
  out.swappiness = has("memory/memory.swappiness");
  out.oom_kill_disable = has("memory/memory.oom_control");
  out.kernel_memory = has("memory/memory.kmem.limit_in_bytes");
  out.kernel_memory_tcp = has("memory/memory.kmem.tcp.limit_in_bytes");
  out.cpu_shares = has("cpu/cpu.shares");
  out.cpu_quota = has("cpu/cpu.cfs_quota_us");
  out.cpuset = has("cpuset/cpuset.cpus");
  out.pids = has("pids/cgroup.procs");  // its root group has no limit
  out.disk_weight = has("blkio/blkio.weight");
  out.read_bps = has("blkio/blkio.throttle.read_bps_device");
  out.write_bps = has("blkio/blkio.throttle.write_bps_device");
  out.read_iops = has("blkio/blkio.throttle.read_iops_device");
  out.write_iops = has("blkio/blkio.throttle.write_iops_device");
  return out;
}

// The root group has few control files, so the controllers tell. Only swap has a file of its own to look for: the
// kernel can count memory without it.
CgroupSupport support_of_v2(const std::string& parent, const std::string& mount) {
  std::istringstream words{read_text(mount + "/cgroup.controllers")};
  std::set<std::string> controllers;
  for (std::string name; words >> name;) controllers.insert(name);
  CgroupSupport out;
  out.unified = true;
  out.memory = out.memory_reservation = controllers.contains("memory");
  out.swap = path_exists(mount + parent + "/memory.swap.max");
  out.swappiness = out.oom_kill_disable = out.kernel_memory = out.kernel_memory_tcp = false;
  out.cpu_shares = out.cpu_quota = controllers.contains("cpu");
  out.cpuset = controllers.contains("cpuset");
  out.pids = controllers.contains("pids");
  out.disk_weight = out.read_bps = out.write_bps = out.read_iops = out.write_iops = controllers.contains("io");
  return out;
}

struct Missing {
  bool missing;
  const char* what;
};

}  // namespace

CgroupSupport read_cgroup_support(const std::string& parent, const std::string& mount) {
  return path_exists(mount + "/cgroup.controllers") ? support_of_v2(parent, mount) : support_of_v1(mount);
}

// What one of the versions never has is not worth a warning: nobody can change it.
std::vector<std::string> cgroup_warnings(const CgroupSupport& has) {
  const bool v1 = !has.unified, v2 = has.unified;
  const Missing all[] = {
      {!has.memory, "memory limit"},
      {!has.swap, "swap limit"},
      {v1 && !has.kernel_memory_tcp, "kernel memory TCP limit"},
      {v1 && !has.oom_kill_disable, "oom kill disable"},
      {!has.cpu_quota, "cpu cfs quota"},
      {!has.cpu_quota, "cpu cfs period"},
      {!has.cpu_shares, "cpu shares"},
      {!has.cpuset, "cpuset"},
      {v2 && !has.disk_weight, "io.weight"},
      {v2 && !has.disk_weight, "io.weight (per device)"},
      {!has.read_bps, v2 ? "io.max (rbps)" : "blkio throttle.read_bps_device"},
      {!has.write_bps, v2 ? "io.max (wbps)" : "blkio throttle.write_bps_device"},
      {!has.read_iops, v2 ? "io.max (riops)" : "blkio throttle.read_iops_device"},
      {!has.write_iops, v2 ? "io.max (wiops)" : "blkio throttle.write_iops_device"},
  };
  std::vector<std::string> out;
  for (const auto& [missing, what] : all)
    if (missing) out.push_back("WARNING: No " + std::string{what} + " support");
  return out;
}

}  // namespace skein
