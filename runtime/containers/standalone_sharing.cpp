#include "runtime/containers/standalone_sharing.h"

#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>

#include <cerrno>

#include "events/base/unique_fd.h"
#include "runtime/system/work_pool.h"

namespace skein {
namespace {

Refusal not_mounted(const std::string& path, int error) {
  return {Errc::fault, "cannot mount " + path + " of another container: " + ::strerror(error)};
}

// Without a place yet. The kernel copies only mounts of the caller's own namespace, so a thread enters the other one.
Result<UniqueFd> copy_of(const std::string& mount_namespace, const std::string& path) {
  const UniqueFd space{::open(mount_namespace.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!space) return not_mounted(path, errno);
  int error = 0;
  UniqueFd copy;
  on_scratch_thread([&] {
    if (::unshare(CLONE_FS) == 0 && ::setns(space.get(), CLONE_NEWNS) == 0)
      copy = UniqueFd{::open_tree(AT_FDCWD, path.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_SYMLINK_NOFOLLOW)};
    error = errno;
  });
  if (!copy) return not_mounted(path, error);
  return copy;
}

}  // namespace

Result<void> mount_from(const std::string& mount_namespace, const std::string& path, const std::string& place) {
  const auto copy = copy_of(mount_namespace, path);
  if (!copy) return copy.refusal();
  if (::move_mount(copy->get(), "", AT_FDCWD, place.c_str(), MOVE_MOUNT_F_EMPTY_PATH) == 0) return {};
  return not_mounted(path, errno);
}

}  // namespace skein
