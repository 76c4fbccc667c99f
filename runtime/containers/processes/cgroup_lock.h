// CgroupLock: starts the kernel's wait for the lock of cgroups early, so that crun need not wait.
//
// To move a process into a cgroup, Linux takes a global lock. After an idle period that takes an RCU grace period,
// 10 to 20 ms; shortly after another move it takes no time. So the daemon moves itself into the cgroup that it is in,
// which changes nothing, while it writes a container's files and conmon starts. If that fails, crun waits as usual.
// Threads: prime from any.
#pragma once
#include <atomic>
#include <chrono>
#include <string>

#include "runtime/containers/processes/cgroups.h"
#include "runtime/system/work_pool.h"

namespace skein {

// Blocks. False: the daemon's cgroup is not visible in the mounted hierarchy, or cannot be written.
// `checked` is the file that an earlier call has found the daemon in. It is not read again, as it lists every conmon.
bool rejoin_own_cgroup(const Cgroups& cgroups, std::string& checked);

class CgroupLock {
 public:
  explicit CgroupLock(const Cgroups& cgroups) : cgroups_{cgroups} {}

  // Returns at once. Only the first call of a burst has an effect; crun then takes the lock often enough.
  void prime();

 private:
  const Cgroups& cgroups_;
  std::atomic<std::chrono::steady_clock::time_point> last_call_{};
  std::atomic<bool> is_priming_ = false;
  std::string checked_file_;  // owned by the pool
  WorkPool pool_{1};
};

}  // namespace skein
