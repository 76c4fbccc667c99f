#include "runtime/containers/processes/cgroup_lock.h"

#include <unistd.h>

#include <fstream>

#include "events/base/files.h"

namespace skein {

bool rejoin_own_cgroup(const Cgroups& cgroups, std::string& checked) {
  const std::string file = cgroups.own_folder() + "/cgroup.procs";
  const std::string pid = std::to_string(::getpid());
  if (file != checked && !("\n" + read_text(file)).contains("\n" + pid + "\n")) return false;
  checked = file;
  return static_cast<bool>(std::ofstream{file} << pid << std::flush);
}

void CgroupLock::prime() {
  constexpr std::chrono::milliseconds kGracePeriod{20};
  const auto now = std::chrono::steady_clock::now();
  if (now - last_call_.exchange(now) < kGracePeriod || is_priming_.exchange(true)) return;
  pool_.post([this] {
    rejoin_own_cgroup(cgroups_, checked_file_);
    is_priming_ = false;
  });
}

}  // namespace skein
