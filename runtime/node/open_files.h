// A shell's soft limit of open files is 1,024, and each container and each node's session needs descriptors.
// Containers without a limit of their own inherit the daemon's.
#pragma once
#include <fcntl.h>
#include <sys/resource.h>

#include "events/base/unique_fd.h"

namespace skein {

inline void raise_limit_of_open_files() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
}

// Each time the kernel doubles the table of descriptors, all threads that open a file wait 10 to 20 ms. It never
// shrinks the table, so this makes one of 8 KiB at the start.
inline void grow_table_of_open_files() {
  constexpr int kHighDescriptor = 1023;
  const UniqueFd high{::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, kHighDescriptor)};
}

}  // namespace skein
