// The node's mounts, and the namespace in which crun has all of them. Threads: any at once.
#pragma once
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/processes/cgroups.h"

namespace skein {

// On hybrid cgroups crun 1.8 stops with "cgroups in hybrid mode not supported". It sees a plain v1 machine in this copy
// of the node's mount namespace, which lacks /sys/fs/cgroup/unified. On v1 and v2 the result holds -1.
// Keep it only for one command: where the node's mounts are private, it misses later mounts and unmounts.
Result<UniqueFd> whole_namespace_for_crun(CgroupMode mode);

// Makes a folder a shared mount of its own, so that copies of the namespace follow the mounts in it.
Result<void> share_folder(const std::string& dir);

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
