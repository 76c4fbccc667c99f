// A shell's soft limit of open files is 1,024, and each container and each node's session needs descriptors.
// Containers without a limit of their own inherit the daemon's.
#pragma once
#include <sys/resource.h>

namespace skein {

inline void raise_limit_of_open_files() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
}

}  // namespace skein
