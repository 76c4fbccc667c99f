#include "runtime/volumes/pools/pool_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/btrfs.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <fmt/ranges.h>
#include <linux/btrfs_tree.h>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <limits>
#include <span>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/files.h"
#include "events/base/in_place_writes.h"
#include "events/base/sizes.h"
#include "events/base/text.h"
#include "runtime/containers/processes/mount_namespace.h"
#include "runtime/volumes/pools/loop_device.h"
#include "runtime/volumes/pools/pool_programs.h"
#include "runtime/volumes/pools/subvolumes.h"

namespace skein::pools {
namespace {

constexpr std::size_t kPlainNameBytesMax = 200;
constexpr std::uint64_t kFileUnitBytes = std::uint64_t{1} << 20;
constexpr std::uint64_t kHostKeepsBytesMax = std::uint64_t{1} << 30;  // or a twentieth of a smaller disk
constexpr std::uint64_t kOfferedBytesMin = std::uint64_t{1} << 30, kOfferedBytesMax = std::uint64_t{1} << 40;
constexpr std::string_view kImageSuffix = ".img";

std::string size_text(std::uint64_t bytes) { return binary_size(static_cast<std::int64_t>(bytes)); }

// Removing the folder also ends the copies of the mount in other mount namespaces, which would keep the loop device.
void unmount_at(const std::string& point) {
  while (::umount2(point.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
  }
  ::rmdir(point.c_str());
}

std::uint64_t left_to_others(const struct statvfs& disk) {
  return std::min<std::uint64_t>(kHostKeepsBytesMax, disk.f_blocks * disk.f_frsize / 20);
}

std::uint64_t spare_bytes(const struct statvfs& disk) {
  const std::uint64_t free = disk.f_bavail * disk.f_frsize;
  return free - std::min(free, left_to_others(disk));
}

std::uint64_t whole_units(std::uint64_t bytes) { return bytes / kFileUnitBytes * kFileUnitBytes; }

std::uint64_t reserved_of(const struct stat& file) {
  return whole_units(static_cast<std::uint64_t>(std::min(file.st_size, file.st_blocks * S_BLKSIZE)));
}

// Where the last chunk of data or metadata ends in the file.
std::optional<std::uint64_t> end_of_chunks(int root) {
  for (std::uint64_t end = 0;;) {
    btrfs_ioctl_search_args search = {};
    search.key.tree_id = BTRFS_DEV_TREE_OBJECTID;
    search.key.min_objectid = search.key.max_objectid = 1;  // the device
    search.key.min_type = search.key.max_type = BTRFS_DEV_EXTENT_KEY;
    search.key.min_offset = end;
    search.key.max_offset = search.key.max_transid = std::numeric_limits<std::uint64_t>::max();
    search.key.nr_items = std::numeric_limits<std::uint32_t>::max();
    if (::ioctl(root, BTRFS_IOC_TREE_SEARCH, &search) != 0) return std::nullopt;
    if (search.key.nr_items == 0) return end;
    btrfs_ioctl_search_header header = {};
    btrfs_dev_extent extent = {};
    const char* last = search.buf + (search.key.nr_items - 1) * (sizeof header + sizeof extent);
    std::memcpy(&header, last, sizeof header);
    std::memcpy(&extent, last + sizeof header, sizeof extent);
    end = header.offset + std::max<std::uint64_t>(le64toh(extent.length), 1);
  }
}

// statvfs() counts a write only when it reaches the disk.
std::uint64_t bytes_in_cache(int root) {
  btrfs_ioctl_fs_info_args info = {};
  if (::ioctl(root, BTRFS_IOC_FS_INFO, &info) != 0) return 0;
  const auto part = [&](std::size_t at, std::size_t count) {
    return fmt::join(std::span{info.fsid}.subspan(at, count), "");
  };
  const std::string text =
      read_text(fmt::format("/sys/fs/btrfs/{:02x}-{:02x}-{:02x}-{:02x}-{:02x}/allocation/data/bytes_may_use",
                            part(0, 4), part(4, 2), part(6, 2), part(8, 2), part(10, 6)));
  return leading_number<std::uint64_t>(text);
}

}  // namespace

bool is_plain_name(const std::string& name) {
  return !name.empty() && name.size() <= kPlainNameBytesMax && is_alphanumeric(name[0]) &&
         is_alphanumeric_or(name, "_.-");
}

std::vector<PoolName> pools_in(const std::string& folder) {
  std::vector<PoolName> found;
  for (std::string name : names_in(folder)) {
    if (!name.ends_with(kImageSuffix)) continue;
    name.resize(name.size() - kImageSuffix.size());
    if (const std::size_t dot = name.rfind('.'); dot != std::string::npos)
      if (PoolName pool{name.substr(dot + 1), name.substr(0, dot)}; is_plain_name(pool.id) && is_plain_name(pool.name))
        found.push_back(std::move(pool));
  }
  return found;
}

void unmount_pools(const std::string& folder) {
  for (const PoolName& pool : pools_in(folder)) PoolFile{folder, pool}.unmount();
}

PoolFile::PoolFile(const std::string& folder, const PoolName& name)
    : folder_{folder},
      root_{folder + "/" + name.id},
      image_{fmt::format("{}/{}.{}{}", folder, name.name, name.id, kImageSuffix)},
      draft_{fmt::format("{}/{}.{}.new", folder, name.name, name.id)} {}

// A file that cannot be examined is not taken for a missing one.
bool PoolFile::exists() const { return ::access(image_.c_str(), F_OK) == 0 || errno != ENOENT; }

bool PoolFile::is_mounted() const { return is_mount_point(root_); }

// posix_fallocate() writes to each block where the file system cannot reserve, so it gets only the part that is new.
Result<void> PoolFile::reserve(int file, std::uint64_t bytes, std::uint64_t least_bytes) const {
  struct stat info = {};
  struct statvfs disk = {};
  if (::fstat(file, &info) != 0 || ::fstatvfs(file, &disk) != 0) return cannot("examine " + image_);
  const auto has = static_cast<std::uint64_t>(info.st_size);
  const std::uint64_t free = disk.f_bavail * disk.f_frsize;
  const std::uint64_t kept = left_to_others(disk);
  const std::uint64_t gets = whole_units(std::min(bytes, has + spare_bytes(disk)));
  if (has >= whole_units(bytes)) return {};
  if (gets < whole_units(least_bytes))
    return Refusal{Errc::exhausted,
                   fmt::format("the volume needs {} more in {}, where {} are free, of which {} are left to others",
                               size_text(least_bytes - has), folder_, size_text(free), size_text(kept))};
  if (gets <= has) return {};
  if (const int error = ::posix_fallocate(file, info.st_size, static_cast<off_t>(gets - has)); error != 0) {
    const bool is_as_before = ::ftruncate(file, info.st_size) == 0;
    errno = is_as_before ? error : errno;
    return cannot("reserve " + size_text(gets - has) + " in " + folder_);
  }
  if (::fsync(file) != 0) return cannot("flush " + image_);
  return {};
}

// Not posix_fallocate(), which may write into the mounted file. What fails is tried again by the next call.
void PoolFile::fit(std::uint64_t least_bytes, bool offers) const {
  const Result<UniqueFd> root = open_root();
  const UniqueFd file{::open(image_.c_str(), O_RDWR | O_CLOEXEC)};
  struct stat info = {};
  struct statvfs disk = {};
  if (!root || !file || ::flock(root->get(), LOCK_EX) != 0 || ::fstat(file.get(), &info) != 0) return;
  const auto size = static_cast<std::uint64_t>(info.st_size);
  if (!offers && reserved_of(info) == size) return;
  const std::optional<std::uint64_t> chunks = end_of_chunks(root->get());
  if (!chunks || ::fstatvfs(file.get(), &disk) != 0) return;
  const std::uint64_t needed = std::min(
      size, std::max({whole_units(least_bytes), reserved_of(info), whole_units(*chunks + kFileUnitBytes - 1)}));
  const std::uint64_t missing = needed - reserved_of(info);
  const bool is_reserved =
      missing == 0 || (missing <= spare_bytes(disk) &&
                       ::fallocate(file.get(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(needed)) == 0);
  std::uint64_t offered = offers && is_reserved ? std::min((spare_bytes(disk) - missing) / 2, kOfferedBytesMax) : 0;
  if (offered < kOfferedBytesMin) offered = 0;
  const std::uint64_t ahead = size - needed;
  if (ahead < offered - offered / 4 || ahead > offered + offered / 4)
    (void)resize(root->get(), file.get(), whole_units(needed + offered));
}

// The file system is never larger than its file.
Result<void> PoolFile::resize(int root, int file, std::uint64_t bytes) const {
  const auto resize_file = [&]() -> Result<void> {
    if (::ftruncate(file, static_cast<off_t>(bytes)) != 0 || ::fsync(file) != 0) return cannot("resize " + image_);
    return update_loop_size(image_);
  };
  const bool shrinks = std::cmp_less(bytes, ::lseek(file, 0, SEEK_END));
  if (Result<void> grown = shrinks ? Result<void>{} : resize_file(); !grown) return grown;
  btrfs_ioctl_vol_args size = {};
  std::to_string(bytes).copy(size.name, sizeof size.name - 1);
  if (::ioctl(root, BTRFS_IOC_RESIZE, &size) != 0) return cannot("resize " + root_);
  if (!shrinks) return {};
  const Result<void> committed = flush_file_system(root_);
  return committed ? resize_file() : committed;
}

Result<void> PoolFile::create(std::uint64_t bytes, const Gate& gate) const {
  if (Result<void> supported = check_support(); !supported) return supported;
  if (::mkdir(folder_.c_str(), 0700) != 0 && errno != EEXIST) return cannot("create " + folder_);
  if (Result<void> flushed = flush_folder_of(folder_); !flushed) return flushed;
  ::unlink(draft_.c_str());
  const UniqueFd file{::open(draft_.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!file) return cannot("create " + draft_);
  forbid_copy_on_write(file.get());
  Result<void> made = reserve(file.get(), bytes, bytes);
  // The default is this kernel's page size. A kernel with smaller pages could not mount such a pool, and a pool with
  // larger sectors than the sender's refuses the streams that share extents.
  const std::vector<std::string> mkfs{"mkfs.btrfs",        "--quiet",           "--nodiscard",
                                      "--metadata=single", "--sectorsize=4096", draft_};
  if (made) made = run_programs({mkfs}, gate);
  if (made && (::fsync(file.get()) != 0 || ::rename(draft_.c_str(), image_.c_str()) != 0))
    made = cannot("create " + image_);
  if (made) return flush_folder_of(image_);
  ::unlink(draft_.c_str());
  return made;
}

Result<void> PoolFile::mount(const Gate& gate) const {
  if (is_mounted()) return {};
  const Result<LoopDevice> device = attach_loop_device(image_, gate);
  if (!device) return device.refusal();
  if (::mkdir(root_.c_str(), 0700) != 0 && errno != EEXIST) return cannot("create " + root_);
  if (::mount(device->path.c_str(), root_.c_str(), "btrfs", MS_NOATIME, "nodiscard") == 0) return {};
  if (errno == ENODEV) return Refusal{Errc::failed_precondition, "the kernel of this node has no btrfs"};
  Refusal why = cannot("mount " + image_);
  why.text += "; the kernel's log may name the cause";
  ::rmdir(root_.c_str());
  return why;
}

void PoolFile::unmount() const { unmount_at(root_); }

Result<void> PoolFile::remove() const {
  unmount();
  ::unlink(draft_.c_str());
  if (::unlink(image_.c_str()) == 0) return flush_folder_of(image_);
  return errno == ENOENT ? Result<void>{} : cannot("delete " + image_);
}

Result<void> PoolFile::set_aside(const char* suffix) const {
  unmount();
  return ::rename(image_.c_str(), (image_ + suffix).c_str()) == 0 ? flush_folder_of(image_)
                                                                  : cannot("rename " + image_);
}

// The folder of a pool that is not mounted belongs to the node's file system, which may be a btrfs too.
Result<UniqueFd> PoolFile::open_root() const {
  UniqueFd root = open_folder(root_);
  struct statx info = {};
  if (!root || ::statx(root.get(), "", AT_EMPTY_PATH, 0, &info) != 0) return cannot("open " + root_);
  if ((info.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0) return Refusal{Errc::fault, root_ + " is not mounted"};
  return root;
}

// mkfs gives metadata 8 MiB. Moving it makes the kernel allocate a chunk of its own size: a tenth, up to 256 MiB.
Result<void> PoolFile::reserve_metadata() const {
  const Result<UniqueFd> root = open_root();
  if (!root) return root.refusal();
  btrfs_ioctl_balance_args balance = {};
  balance.flags = BTRFS_BALANCE_METADATA;
  if (::ioctl(root->get(), BTRFS_IOC_BALANCE_V2, &balance) != 0) return cannot("prepare " + root_);
  return {};
}

Result<PoolSpace> PoolFile::space() const {
  const Result<UniqueFd> root = open_root();
  if (!root) return root.refusal();
  btrfs_ioctl_dev_info_args device = {};
  device.devid = 1;
  struct statvfs info = {};
  struct stat file = {};
  if (::ioctl(root->get(), BTRFS_IOC_DEV_INFO, &device) != 0 || ::fstatvfs(root->get(), &info) != 0 ||
      ::stat(image_.c_str(), &file) != 0)
    return cannot("examine " + root_);
  const std::uint64_t free = info.f_bavail * info.f_frsize;
  return PoolSpace{device.total_bytes, free - std::min(free, bytes_in_cache(root->get())),
                   device.total_bytes - device.bytes_used, reserved_of(file), (info.f_flag & ST_RDONLY) != 0};
}

// Each step may be repeated. The lock is on the root, because the loop device holds the one on the file.
Result<void> PoolFile::grow(std::uint64_t bytes, std::uint64_t least_bytes) const {
  const Result<UniqueFd> root = open_root();
  if (!root) return root.refusal();
  const UniqueFd file{::open(image_.c_str(), O_RDWR | O_CLOEXEC)};
  if (!file || ::flock(root->get(), LOCK_EX) != 0) return cannot("open " + image_);
  if (Result<void> reserved = reserve(file.get(), bytes, least_bytes); !reserved) return reserved;
  return resize(root->get(), file.get(), static_cast<std::uint64_t>(::lseek(file.get(), 0, SEEK_END)));
}

}  // namespace skein::pools
