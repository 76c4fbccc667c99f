#include "runtime/containers/processes/small_namespace.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <memory>
#include <ranges>
#include <set>

#include "runtime/containers/files/root_fs.h"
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
    if (!add_clone(point, point == "/sys", clones)) return namespace_fault("copy " + point);
  for (const auto& [point, clone] : clones)
    if (!attach_clone(clone, top + point, point == "/sys" ? MS_SLAVE : MS_PRIVATE))
      return namespace_fault("mount " + point);
  if (::chdir(top.c_str()) != 0 || ::syscall(SYS_pivot_root, ".", ".") != 0 || ::umount2(".", MNT_DETACH) != 0)
    return namespace_fault("change the root");
  return {};
}

// crun creates a group for each container in every folder there, and leaves those in "unified" behind. A mount point
// cannot be removed from the node's file system, so the hierarchies of v1 move to a new one.
Result<void> keep_only_cgroups_v1() {
  const std::filesystem::path top = "/sys/fs/cgroup";
  MountClones clones;
  std::map<std::string, std::string> links;  // "cpu" leads to "cpu,cpuacct"
  std::error_code error;
  for (std::filesystem::directory_iterator at{top, error}, end; !error && at != end; at.increment(error)) {
    const std::string path = at->path();
    if (std::string target = link_at(AT_FDCWD, path); !target.empty())
      links[path] = std::move(target);
    else if (path != top / "unified" && is_mount_point(path) && !add_clone(path, false, clones))
      return namespace_fault("copy " + path);
  }
  if (error) return Refusal{Errc::fault, "cannot read " + top.string() + ": " + error.message()};
  if (::umount2(top.c_str(), MNT_DETACH) != 0 ||
      ::mount("tmpfs", top.c_str(), "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=755") != 0)
    return namespace_fault("replace " + top.string());
  for (const auto& [path, clone] : clones)
    if (::mkdir(path.c_str(), S_IRWXU) != 0 || !attach_clone(clone, path, MS_PRIVATE))
      return namespace_fault("mount " + path);
  for (const auto& [path, target] : links)
    if (::symlink(target.c_str(), path.c_str()) != 0) return namespace_fault("link " + path);
  return {};
}

using InodeId = std::pair<dev_t, ino_t>;

InodeId inode_id_of(const std::string& path) {
  struct stat info = {};
  ::stat(path.c_str(), &info);
  return {info.st_dev, info.st_ino};
}

std::vector<InodeId> inodes_of(const std::vector<std::string>& paths) {
  return paths | std::views::transform(inode_id_of) | std::ranges::to<std::vector>();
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
  auto space = on_scratch_thread([&]() -> Result<UniqueFd> {
    if (::unshare(CLONE_FS | CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
      return namespace_fault("copy the mount namespace");
    if (auto kept = keep_only_mounts_of(paths); !kept) return kept.refusal();
    if (needs.cgroup_mode == CgroupMode::hybrid)
      if (auto kept = keep_only_cgroups_v1(); !kept) return kept.refusal();
    if (inodes_of(paths) != expected) return Refusal{Errc::fault, "a path has a link on another file system"};
    return namespace_of_thread();
  });
  if (!space) return space.refusal();
  for (const std::string& program : needs.programs)
    if (!runs_in_namespace(program, space->get())) return Refusal{Errc::fault, program + " may need other mounts"};
  return SmallNamespace{*std::move(space)};
}

Result<ProcessSetup> SmallNamespace::copy_with(const std::vector<std::string>& paths) {
  const auto clones = std::make_shared<MountClones>();
  for (const std::string& path : paths)
    if (!add_clone(path, true, *clones)) return namespace_fault("copy " + path);
  return ProcessSetup{[clones, paths, expected = inodes_of(paths)] {
    if (::unshare(CLONE_NEWNS) != 0) return false;
    for (const auto& [path, clone] : *clones)
      if (!attach_clone(clone, path, MS_PRIVATE)) return false;
    const bool is_same = std::ranges::equal(paths, expected, {}, inode_id_of);
    errno = EXDEV;
    return is_same;
  }};
}

}  // namespace skein
