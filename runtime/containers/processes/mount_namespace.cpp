#include "runtime/containers/processes/mount_namespace.h"

#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <cerrno>
#include <fstream>
#include <sstream>

#include "runtime/system/work_pool.h"

namespace skein {
namespace {

constexpr const char* kCgroups = "/sys/fs/cgroup";
constexpr const char* kUnified = "/sys/fs/cgroup/unified";

// Runs on a thread of its own, which leaves the process's namespace for good and ends.
int make_namespace(UniqueFd& fd) {
  if (::unshare(CLONE_FS | CLONE_NEWNS) != 0) return errno;
  if (::mount(nullptr, kCgroups, nullptr, MS_SLAVE, nullptr) != 0) return errno;  // the host keeps what goes here
  if (::umount2(kUnified, MNT_DETACH) != 0) return errno;
  // crun makes a plain directory there for each container; systemd keeps the folder above read-only.
  if (::mount("tmpfs", kUnified, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=755") != 0) return errno;
  fd.reset(::open("/proc/thread-self/ns/mnt", O_RDONLY | O_CLOEXEC));
  return fd ? 0 : errno;
}

Result<void> share(const std::string& dir) {
  if (!is_mount_point(dir) && ::mount(dir.c_str(), dir.c_str(), nullptr, MS_BIND, nullptr) != 0) {
    return Refusal{Errc::fault, "cannot bind " + dir + " to itself: " + ::strerror(errno)};
  }
  if (::mount(nullptr, dir.c_str(), nullptr, MS_SHARED, nullptr) == 0) return {};
  return Refusal{Errc::fault, "cannot share the mount " + dir + ": " + ::strerror(errno)};
}

}  // namespace

HostMount mount_below(const std::string& path) {
  struct statx info = {};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_MNT_ID, &info) != 0) return {};
  std::ifstream file{"/proc/self/mountinfo"};
  for (std::string line; std::getline(file, line);) {
    std::istringstream fields{line};
    std::uint64_t id = 0;
    std::string parent, device, root, options;
    HostMount found;
    if (!(fields >> id >> parent >> device >> root >> found.point >> options) || id != info.stx_mnt_id) continue;
    for (std::string field; fields >> field && field != "-";) {
      found.shared = found.shared || field.starts_with("shared:");
      found.slave = found.slave || field.starts_with("master:");
    }
    return found;
  }
  return {};
}

// Not by the names in mountinfo: the path may lead through a link. A mount whose server is gone gives an error.
bool is_mount_point(const std::string& path) {
  struct statx info = {};
  if (::statx(AT_FDCWD, path.c_str(), AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC, 0, &info) != 0)
    return errno != ENOENT && errno != ENOTDIR;
  return (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

Result<std::unique_ptr<RuntimeNamespace>> RuntimeNamespace::open(CgroupMode mode, const std::string& shared_dir) {
  std::unique_ptr<RuntimeNamespace> made{new RuntimeNamespace{mode == CgroupMode::hybrid}};
  if (!made->needed_) return made;
  if (auto shared = share(shared_dir); !shared) return shared.refusal();
  if (auto renewed = made->renew(); !renewed) return renewed.refusal();
  return made;
}

Result<void> RuntimeNamespace::renew() {
  if (!needed_) return {};
  UniqueFd fd;
  const int error = on_scratch_thread([&] { return make_namespace(fd); });
  if (error != 0)
    return Refusal{Errc::fault, std::string{"cannot create a mount namespace for crun: "} + ::strerror(error)};
  current_.set(std::move(fd));
  return {};
}

}  // namespace skein
