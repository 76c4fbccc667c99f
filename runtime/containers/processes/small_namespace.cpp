#include "runtime/containers/processes/small_namespace.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <set>

#include "runtime/containers/processes/mount_namespace.h"
#include "runtime/containers/processes/program_files.h"
#include "runtime/system/process.h"
#include "runtime/system/work_pool.h"

namespace skein {
namespace {

constexpr std::array kSystemFolders{"/dev", "/etc", "/lib", "/lib64", "/proc", "/sys", "/usr/lib"};

using MountClones = std::map<std::string, UniqueFd>;  // by mount point, so a parent comes before its children

Refusal namespace_fault(const std::string& what) {
  return {Errc::fault, "cannot " + what + ": " + std::strerror(errno)};
}

// The calling thread stays in the copy until it ends.
bool enter_copy_of(int space) {
  return ::unshare(CLONE_FS) == 0 && (space < 0 || ::setns(space, CLONE_NEWNS) == 0) && ::unshare(CLONE_NEWNS) == 0;
}

Result<UniqueFd> namespace_of_thread() {
  UniqueFd space{::open("/proc/thread-self/ns/mnt", O_RDONLY | O_CLOEXEC)};
  if (!space) return namespace_fault("open the mount namespace");
  return space;
}

bool add_clone(const std::string& path, bool is_recursive, MountClones& clones) {
  UniqueFd& clone = clones[path];
  clone.reset(
      ::open_tree(AT_FDCWD, path.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | (is_recursive ? AT_RECURSIVE : 0)));
  return static_cast<bool>(clone);
}

bool attach_clone(const UniqueFd& clone, const std::string& path, unsigned propagation) {
  return ::move_mount(clone.get(), "", AT_FDCWD, path.c_str(), MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_SYMLINKS) == 0 &&
         ::mount(nullptr, path.c_str(), nullptr, MS_REC | propagation, nullptr) == 0;
}

std::set<std::string> mount_points_above(const std::vector<std::string>& paths) {
  std::set<std::string> points{"/"};
  std::error_code missing;
  for (const std::string& path : paths)
    for (auto at = std::filesystem::canonical(path, missing); at.has_relative_path(); at = at.parent_path())
      if (is_mount_point(at)) points.insert(at);
  return points;
}

// Builds a new tree, because unmounting all else would wait for the kernel once for each mount.
Result<void> keep_only_mounts_of(const std::vector<std::string>& paths) {
  const std::string top = "/proc";  // any folder that exists
  MountClones clones;
  for (const std::string& point : mount_points_above(paths))
    if (!add_clone(point, point == "/sys" || point == "/dev", clones)) return namespace_fault("copy " + point);
  for (const auto& [point, clone] : clones)
    if (!attach_clone(clone, top + point, point == "/sys" ? MS_SLAVE : MS_PRIVATE))
      return namespace_fault("mount " + point);
  if (::chdir(top.c_str()) != 0 || ::syscall(SYS_pivot_root, ".", ".") != 0 || ::umount2(".", MNT_DETACH) != 0)
    return namespace_fault("change the root");
  return {};
}

std::vector<std::pair<dev_t, ino_t>> inodes_of(const std::vector<std::string>& paths) {
  std::vector<std::pair<dev_t, ino_t>> inodes;
  for (const std::string& path : paths) {
    struct stat info = {};
    ::stat(path.c_str(), &info);
    inodes.emplace_back(info.st_dev, info.st_ino);
  }
  return inodes;
}

// A script may need any file of the node. The libraries of another program are tried by running it.
bool runs_in_namespace(const std::string& program, int space) {
  if (!is_elf_file(program)) return false;
  const Result<int> code =
      run({.argv = {program, "--version"}, .extra_env = {}, .mount_namespace = space, .output_path = {}});
  return code && *code == 0;
}

}  // namespace

Result<SmallNamespace> SmallNamespace::open(const Needs& needs) {
  std::vector<std::string> paths{kSystemFolders.begin(), kSystemFolders.end()};
  paths.insert(paths.end(), needs.folders.begin(), needs.folders.end());
  paths.insert(paths.end(), needs.programs.begin(), needs.programs.end());
  const auto expected = inodes_of(paths);
  const Result<UniqueFd> origin = whole_namespace_for_crun(needs.cgroup_mode);
  if (!origin) return origin.refusal();
  auto space = on_scratch_thread([&]() -> Result<UniqueFd> {
    if (!enter_copy_of(origin->get()) || ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
      return namespace_fault("copy the mount namespace");
    if (auto kept = keep_only_mounts_of(paths); !kept) return kept.refusal();
    if (inodes_of(paths) != expected) return Refusal{Errc::fault, "a path has a link on another file system"};
    return namespace_of_thread();
  });
  if (!space) return space.refusal();
  for (const std::string& program : needs.programs)
    if (!runs_in_namespace(program, space->get())) return Refusal{Errc::fault, program + " may need other mounts"};
  return SmallNamespace{*std::move(space), needs.cgroup_mode};
}

Result<UniqueFd> SmallNamespace::copy_with(const std::vector<std::string>& paths) const {
  MountClones clones;
  for (const std::string& path : paths)
    if (!add_clone(path, true, clones)) return namespace_fault("copy " + path);
  const auto expected = inodes_of(paths);
  return on_scratch_thread([&]() -> Result<UniqueFd> {
    if (!enter_copy_of(fd()) || (cgroup_mode_ == CgroupMode::hybrid && !cover_unified_cgroups()))
      return namespace_fault("copy the mount namespace");
    for (const auto& [path, clone] : clones)
      if (!attach_clone(clone, path, MS_PRIVATE)) return namespace_fault("mount " + path);
    if (inodes_of(paths) != expected) return Refusal{Errc::fault, "one path hides another"};
    return namespace_of_thread();
  });
}

}  // namespace skein
