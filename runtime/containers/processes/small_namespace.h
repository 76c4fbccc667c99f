// SmallNamespace: a mount namespace with only the mounts that crun and conmon need.
//
// crun reads its table of mounts for each start and exec, and copies it for each start. The node's table has up to
// three entries for each container. Changes of the node's mounts do not appear here, except shared ones below /sys;
// with hybrid cgroups, not those in /sys/fs/cgroup.
// Threads: any at once.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/processes/cgroups.h"
#include "runtime/system/process_setup.h"

namespace skein {

class SmallNamespace {
 public:
  struct Needs {
    CgroupMode cgroup_mode = CgroupMode::v2;
    std::vector<std::string> folders;
    std::vector<std::string> programs;  // each must accept --version
  };

  // Refused if a folder is not the same there, a program does not run there, or the kernel does not allow it.
  static Result<SmallNamespace> open(const Needs& needs);

  int fd() const { return space_.get(); }
  // For one process that starts in this namespace: moves it to a copy in which `paths` are as the caller has them at
  // this moment, with all mounts below them. The setup fails if there is no place to mount one, or one hides another.
  static Result<ProcessSetup> copy_with(const std::vector<std::string>& paths);

 private:
  explicit SmallNamespace(UniqueFd space) : space_{std::move(space)} {}

  UniqueFd space_;
};

}  // namespace skein
