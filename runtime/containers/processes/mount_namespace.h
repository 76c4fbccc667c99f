// RuntimeNamespace: the mount namespace in which conmon and crun run.
//
// On hybrid cgroups crun 1.8 stops with "cgroups in hybrid mode not supported". It sees a plain v1 machine in a mount
// namespace without /sys/fs/cgroup/unified. One such namespace is made when the executor opens and kept by a
// descriptor; children enter it between clone and exec. On v1 and v2 there is none, and children stay with us.
// Invariant: what is mounted and unmounted later on either side shows on the other, too, as far as the host's mounts
// are shared; /sys/fs/cgroup alone goes its own way. Where they are private (no systemd) `share` makes the containers'
// directory a shared mount of its own, and renew() makes a fresh copy for a container that binds a path of the host.
// Threads: open, renew and fd at once; the caller keeps the shared_ptr while it spawns.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/processes/cgroups.h"
#include "runtime/system/published.h"

namespace skein {

class RuntimeNamespace {
 public:
  using Handle = std::shared_ptr<const UniqueFd>;  // holds -1 when no namespace is needed

  // `shared_dir` exists: the directory below which root file systems are mounted.
  static Result<std::unique_ptr<RuntimeNamespace>> open(CgroupMode mode, const std::string& shared_dir);
  Handle current() const { return current_.get(); }
  Result<void> renew();

 private:
  explicit RuntimeNamespace(bool needed) : needed_{needed} {}

  const bool needed_;
  Published<UniqueFd> current_{UniqueFd{}};
};

// The mount that an existing path lies on.
struct HostMount {
  std::string point;
  bool shared = false, slave = false;
};
HostMount mount_below(const std::string& path);

// The mount points at any depth in a folder, without itself. The last mount comes first, because they may be stacked.
Result<std::vector<std::string>> mounts_inside(const std::string& folder);

// Whether `path` itself is a mount point. Also true if it exists and cannot be examined.
bool is_mount_point(const std::string& path);

}  // namespace skein
