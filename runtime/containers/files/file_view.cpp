#include "runtime/containers/files/file_view.h"

#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "runtime/containers/files/root_fs.h"
#include "runtime/system/work_pool.h"

namespace skein {
namespace {

std::string path_of(const UniqueFd& fd) { return "/proc/self/fd/" + std::to_string(fd.get()); }

bool set_attributes(const UniqueFd& mount, bool read_only, bool recursive) {
  struct mount_attr wanted = {};
  wanted.attr_set = read_only ? MOUNT_ATTR_RDONLY : 0;
  wanted.propagation = MS_PRIVATE;
  const unsigned flags = AT_EMPTY_PATH | (recursive ? AT_RECURSIVE : 0U);
  return ::mount_setattr(mount.get(), "", flags, &wanted, sizeof wanted) == 0;
}

// Copies a mount without attaching it, so that no path has to be resolved again.
UniqueFd copy_of_mount(const UniqueFd& source, bool recursive) {
  const unsigned flags = OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH | (recursive ? AT_RECURSIVE : 0U);
  return UniqueFd{::open_tree(source.get(), "", flags)};
}

bool attach(const UniqueFd& mount, const UniqueFd& target) {
  return ::move_mount(mount.get(), "", target.get(), "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) == 0;
}

Refusal mount_fault(const std::string& what) {
  return {Errc::fault, "cannot mount " + what + ": " + ::strerror(errno)};
}

// The runtime creates missing mount points with the container, but a layer or a user may have removed them since.
UniqueFd mount_point(const std::string& root, const std::string& target, const UniqueFd& source) {
  if (UniqueFd there = open_in_root(root, target, O_PATH)) return there;
  struct stat info = {};
  const std::filesystem::path path{target};
  const bool is_folder = ::fstat(source.get(), &info) == 0 && S_ISDIR(info.st_mode);
  if (!make_dirs_in_root(root, is_folder ? target : path.parent_path().string(), 0, 0)) return {};
  if (!is_folder) {
    const auto above = open_in_root(root, path.parent_path(), O_PATH | O_DIRECTORY);
    const UniqueFd made{::openat(above.get(), path.filename().c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644)};
  }
  return open_in_root(root, target, O_PATH);
}

// Only mounts of the current namespace can be copied, so this is done before a new one is created.
Result<void> copy_sources(std::vector<ViewedMount>& mounts) {
  for (ViewedMount& each : mounts) {
    UniqueFd copy = copy_of_mount(each.source, each.recursive);
    if (!copy || !set_attributes(copy, each.read_only, each.recursive)) return mount_fault(each.target);
    each.source = std::move(copy);
  }
  return {};
}

// Moves the calling thread into a new mount namespace for good. The root is mounted on itself, so that it can be
// read-only there.
Result<UniqueFd> mount_all(const std::string& root, bool read_only, const std::vector<ViewedMount>& mounts) {
  if (::unshare(CLONE_FS | CLONE_NEWNS) != 0) return mount_fault("a view of " + root);
  if (::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0) return mount_fault("a view of " + root);
  const UniqueFd below{::open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
  UniqueFd top = copy_of_mount(below, false);
  if (!top || !attach(top, below)) return mount_fault(root);
  for (const ViewedMount& each : mounts) {
    const UniqueFd point = mount_point(path_of(top), each.target, each.source);
    if (!point || !attach(each.source, point)) return mount_fault(each.target);
  }
  if (!set_attributes(top, read_only, false)) return mount_fault(root);
  return top;
}

}  // namespace

FileView::FileView(UniqueFd space, UniqueFd root)
    : space_{std::move(space)}, root_{std::move(root)}, path_{path_of(root_)} {}

Result<void> FileView::check_whole() const {
  if (is_removed_ && *is_removed_) return Refusal{Errc::conflict, "the container was removed during the copy"};
  return {};
}

Result<FileView> FileView::of_process(const ProcessName& process) {
  const std::string folder = "/proc/" + std::to_string(process.pid);
  UniqueFd space{::open((folder + "/ns/mnt").c_str(), O_RDONLY | O_CLOEXEC)};
  UniqueFd root{::open((folder + "/root").c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
  if (space && root && process.alive()) return FileView{std::move(space), std::move(root)};
  return Refusal{Errc::unavailable, "the container has just ended"};
}

Result<FileView> FileView::of_layers(const std::string& dir, bool with_changes) {
  UniqueFd space, top;
  Result<void> mounted;
  on_scratch_thread([&] {  // it stays in the new namespace until it ends
    mounted = ::unshare(CLONE_FS | CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0
                  ? mount_layers(dir, with_changes)
                  : Result<void>{mount_fault("a view of " + dir)};
    space.reset(::open("/proc/thread-self/ns/mnt", O_RDONLY | O_CLOEXEC));
    top.reset(::open((dir + "/merged").c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  });
  if (!mounted) return mounted.refusal();
  if (!space || !top) return mount_fault("a view of " + dir);
  return FileView{std::move(space), std::move(top)};
}

Result<FileView> FileView::of_root(const std::string& root, bool read_only, std::vector<ViewedMount> mounts) {
  const auto depth = [](const ViewedMount& m) { return std::count(m.target.begin(), m.target.end(), '/'); };
  std::stable_sort(mounts.begin(), mounts.end(), [&](const auto& a, const auto& b) { return depth(a) < depth(b); });
  if (auto copied = copy_sources(mounts); !copied) return copied.refusal();
  UniqueFd space;
  Result<UniqueFd> top = UniqueFd{};
  on_scratch_thread([&] {  // it stays in the new namespace until it ends
    top = mount_all(root, read_only, mounts);
    if (top) space.reset(::open("/proc/thread-self/ns/mnt", O_RDONLY | O_CLOEXEC));
  });
  if (!top) return top.refusal();
  if (!space) return mount_fault("a view of " + root);
  return FileView{std::move(space), std::move(*top)};
}

}  // namespace skein
