#include "runtime/containers/processes/mount_namespace.h"

#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "events/base/files.h"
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
  // crun makes a plain folder there for each container, and systemd keeps the folder above read-only.
  if (::mount("tmpfs", kUnified, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=755") != 0) return errno;
  fd.reset(::open("/proc/thread-self/ns/mnt", O_RDONLY | O_CLOEXEC));
  return fd ? 0 : errno;
}

// Decodes a path in mountinfo, where the kernel writes blanks and backslashes as octal numbers.
std::string decode_mount_path(const std::string& text) {
  std::string path;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool escaped = text[i] == '\\' && i + 3 < text.size();
    path += escaped ? static_cast<char>(std::stoi(text.substr(i + 1, 3), nullptr, 8)) : text[i];
    if (escaped) i += 3;
  }
  return path;
}

}  // namespace

Result<std::vector<std::string>> mounts_inside(const std::string& folder) {
  std::error_code error;
  const std::string prefix = std::filesystem::weakly_canonical(folder, error) / "";
  if (error) return Refusal{Errc::fault, "cannot resolve " + folder + ": " + error.message()};
  const std::optional<std::string> table = read_file("/proc/self/mountinfo");
  if (!table) return Refusal{Errc::fault, std::string{"cannot read the list of mounts: "} + ::strerror(errno)};
  std::vector<std::string> points;
  std::istringstream lines{*table};
  for (std::string id, parent, device, source, point, rest;
       lines >> id >> parent >> device >> source >> point && std::getline(lines, rest);)
    if (point = decode_mount_path(point); point.starts_with(prefix)) points.push_back(point);
  std::ranges::reverse(points);
  return points;
}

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

Result<void> share_folder(const std::string& dir) {
  if (!is_mount_point(dir) && ::mount(dir.c_str(), dir.c_str(), nullptr, MS_BIND, nullptr) != 0) {
    return Refusal{Errc::fault, "cannot bind " + dir + " to itself: " + ::strerror(errno)};
  }
  if (::mount(nullptr, dir.c_str(), nullptr, MS_SHARED, nullptr) == 0) return {};
  return Refusal{Errc::fault, "cannot share the mount " + dir + ": " + ::strerror(errno)};
}

Result<UniqueFd> whole_namespace_for_crun(CgroupMode mode) {
  UniqueFd fd;
  if (mode != CgroupMode::hybrid) return fd;
  const int error = on_scratch_thread([&] { return make_namespace(fd); });
  if (error != 0)
    return Refusal{Errc::fault, std::string{"cannot create a mount namespace for crun: "} + ::strerror(error)};
  return fd;
}

}  // namespace skein
