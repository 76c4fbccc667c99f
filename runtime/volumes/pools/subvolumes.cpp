#include "runtime/volumes/pools/subvolumes.h"

#include <fcntl.h>
#include <linux/btrfs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iterator>

namespace skein::pools {
namespace {

constexpr ino_t kSubvolumeInode = 256;  // BTRFS_FIRST_FREE_OBJECTID

bool is_subvolume(const std::string& path) {
  struct stat info = {};
  return ::lstat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode) && info.st_ino == kSubvolumeInode;
}

// For the ioctls that take a folder, and a name in it.
template <class Arguments>
bool call_on_parent(const std::filesystem::path& path, unsigned long request, Arguments& arguments) {
  const UniqueFd parent = open_folder(path.parent_path());
  path.filename().native().copy(arguments.name, sizeof arguments.name - 1);
  return parent && ::ioctl(parent.get(), request, &arguments) == 0;
}

bool destroy_subvolume(const std::string& path) {
  btrfs_ioctl_vol_args arguments = {};
  return call_on_parent(path, BTRFS_IOC_SNAP_DESTROY, arguments);
}

}  // namespace

Refusal cannot(const std::string& what) {
  const int error = errno;
  return {error == ENOSPC ? Errc::exhausted : Errc::fault, "cannot " + what + ": " + std::strerror(error)};
}

UniqueFd open_folder(const std::string& path) {
  return UniqueFd{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
}

std::vector<std::string> names_in(const std::string& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at{folder, error}, end; !error && at != end; at.increment(error))
    names.push_back(at->path().filename());
  return names;
}

std::optional<SubvolumeInfo> subvolume_info(const std::string& path) {
  const UniqueFd folder = is_subvolume(path) ? open_folder(path) : UniqueFd{};
  btrfs_ioctl_get_subvol_info_args info = {};
  std::uint64_t flags = 0;
  // Linux 6.1 returns 1 for success.
  if (!folder || ::ioctl(folder.get(), BTRFS_IOC_GET_SUBVOL_INFO, &info) < 0 ||
      ::ioctl(folder.get(), BTRFS_IOC_SUBVOL_GETFLAGS, &flags) != 0)
    return std::nullopt;
  const auto bytes = [](const auto& uuid) { return std::string(std::begin(uuid), std::end(uuid)); };
  return SubvolumeInfo{bytes(info.uuid),
                       bytes(info.parent_uuid),
                       info.ctransid,
                       (flags & BTRFS_SUBVOL_RDONLY) != 0,
                       bytes(info.received_uuid).find_first_not_of('\0') != std::string::npos,
                       info.otransid,
                       info.generation};
}

bool is_same_content(const SubvolumeInfo& one, const SubvolumeInfo& other) {
  return (one.parent_uuid == other.uuid || other.parent_uuid == one.uuid) && one.changed_in == other.changed_in;
}

Result<bool> contains_subvolume(const std::string& path) {
  const UniqueFd folder = open_folder(path);
  btrfs_ioctl_get_subvol_rootref_args inside = {};
  if (!folder || (::ioctl(folder.get(), BTRFS_IOC_GET_SUBVOL_ROOTREF, &inside) < 0 && errno != EOVERFLOW))
    return cannot("look for subvolumes in " + path);
  return inside.num_items > 0;
}

Result<void> create_subvolume(const std::string& path) {
  btrfs_ioctl_vol_args arguments = {};
  if (!call_on_parent(path, BTRFS_IOC_SUBVOL_CREATE, arguments)) return cannot("create " + path);
  return {};
}

Result<void> snapshot_subvolume(const std::string& source, const std::string& path, bool is_read_only) {
  const UniqueFd from = open_folder(source);
  btrfs_ioctl_vol_args_v2 arguments = {};
  arguments.fd = from.get();
  arguments.flags = is_read_only ? BTRFS_SUBVOL_RDONLY : 0;
  if (!from || !call_on_parent(path, BTRFS_IOC_SNAP_CREATE_V2, arguments))
    return cannot("take a snapshot of " + source);
  return {};
}

Result<void> stand_in_as_received(const std::string& source, const std::string& path) {
  const std::optional<SubvolumeInfo> info = subvolume_info(source);
  if (!info) return cannot("examine " + source);
  if (info->is_received) return {};
  if (Result<void> made = snapshot_subvolume(source, path, false); !made) return made;
  btrfs_ioctl_received_subvol_args received = {};
  info->uuid.copy(received.uuid, sizeof received.uuid);
  received.stransid = info->changed_in;
  std::uint64_t flags = BTRFS_SUBVOL_RDONLY;
  const UniqueFd folder = open_folder(path);
  if (!folder || ::ioctl(folder.get(), BTRFS_IOC_SET_RECEIVED_SUBVOL, &received) != 0 ||
      ::ioctl(folder.get(), BTRFS_IOC_SUBVOL_SETFLAGS, &flags) != 0)
    return cannot("prepare " + path);
  return {};
}

// Only a stream that another node has made up contains subvolumes in subvolumes. Their folders are searched for them.
Result<void> delete_tree(const std::string& path) {
  namespace fs = std::filesystem;
  if (is_subvolume(path)) {
    if (destroy_subvolume(path)) return {};
    if (errno != ENOTEMPTY) return cannot("delete " + path);
  }
  std::error_code error;
  std::vector<std::string> subvolumes{path};
  if (fs::is_directory(fs::symlink_status(path, error)))
    for (fs::recursive_directory_iterator at{path, error}, end; !error && at != end; at.increment(error))
      if (is_subvolume(at->path())) subvolumes.push_back(at->path());
  for (auto each = subvolumes.rbegin(); each != subvolumes.rend(); ++each)
    if (is_subvolume(*each) && !destroy_subvolume(*each)) return cannot("delete " + *each);
  fs::remove_all(path, error);
  if (error) return Refusal{Errc::fault, "cannot delete " + path + ": " + error.message()};
  return {};
}

Result<void> free_deleted_subvolumes(const std::string& folder) {
  const UniqueFd inside = open_folder(folder);
  if (!inside || ::ioctl(inside.get(), BTRFS_IOC_SYNC) != 0) return cannot("flush " + folder);
  return {};
}

}  // namespace skein::pools
