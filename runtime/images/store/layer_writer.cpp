#include "runtime/images/store/layer_writer.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <string_view>

#include "runtime/images/archive/tar_reader.h"

namespace skein::images {
namespace {

constexpr int kCreateAttemptsMax = 16;

constexpr std::string_view kWhiteout = ".wh.";
constexpr std::string_view kOpaque = ".wh..wh..opq";
constexpr std::string_view kAufsOwn = ".wh..wh.";
constexpr std::size_t kSyncedAloneMax = 32;  // entries: each takes a flush of its own

mode_t mode_of(struct archive_entry* entry) { return archive_entry_perm(entry) & 07777U; }

timespec mtime_of(struct archive_entry* entry) { return {archive_entry_mtime(entry), archive_entry_mtime_nsec(entry)}; }

// Only what programs in a container may rely on; "trusted." and "user.overlay." would steer overlayfs itself.
bool is_wanted_attribute(std::string_view name) {
  if (name.starts_with("user.")) return !name.starts_with("user.overlay.");
  return name == "security.capability" || name.starts_with("system.posix_acl_");
}

constexpr const char* kDefaultAcl = "system.posix_acl_default";

// Empty: it has none.
std::string default_acl_of(struct archive_entry* entry) {
  archive_entry_xattr_reset(entry);
  const char* name = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  while (archive_entry_xattr_next(entry, &name, &value, &size) == ARCHIVE_OK)
    if (name != nullptr && std::string_view{name} == kDefaultAcl) return {static_cast<const char*>(value), size};
  return {};
}

// All but the default ACL, which finish() sets.
Result<void> set_attributes(int fd, const std::string& path, struct archive_entry* entry) {
  archive_entry_xattr_reset(entry);
  const char* name = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  while (archive_entry_xattr_next(entry, &name, &value, &size) == ARCHIVE_OK) {
    if (!name || !is_wanted_attribute(name) || std::string_view{name} == kDefaultAcl) continue;
    if (::fsetxattr(fd, name, value, size, 0) == 0 || errno == ENOTSUP) continue;
    return disk_fault(std::string{"set attribute "} + name + " of " + path, errno);
  }
  return {};
}

// Owner before mode: chown clears setuid. Attributes after both: chown clears capabilities.
Result<void> set_metadata(int fd, const std::string& path, struct archive_entry* entry, Owner owner) {
  if (::fchown(fd, owner.uid, owner.gid) != 0) return disk_fault("chown " + path, errno);
  if (::fchmod(fd, mode_of(entry)) != 0) return disk_fault("chmod " + path, errno);
  return set_attributes(fd, path, entry);
}

Result<void> set_times(int folder, const std::string& name, timespec mtime) {
  const timespec times[2] = {mtime, mtime};
  if (::utimensat(folder, name.c_str(), times, AT_SYMLINK_NOFOLLOW) != 0) return disk_fault("utime " + name, errno);
  return {};
}

Result<void> write_at(int fd, std::string_view bytes, std::int64_t offset, const std::string& path) {
  while (!bytes.empty()) {
    const ssize_t n = ::pwrite(fd, bytes.data(), bytes.size(), offset);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return disk_fault("write " + path, errno);
    bytes.remove_prefix(static_cast<std::size_t>(n));
    offset += n;
  }
  return {};
}

// Most archives do not tell holes from zeros. In a volume a hole stays one: databases and disk images have large ones.
bool is_zeros(std::string_view block) {
  return !block.empty() && block.front() == '\0' && block.substr(1) == block.substr(0, block.size() - 1);
}

// Flushes a small tree by itself, because syncfs() also waits for what others have written.
Result<void> sync_tree(int root) {
  namespace fs = std::filesystem;
  std::vector<fs::path> all{"/proc/self/fd/" + std::to_string(root) + "/"};
  std::size_t entries = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator at{all.front(), error}, end; !error && at != end; at.increment(error)) {
    if (++entries > kSyncedAloneMax) return sync_filesystem(root, "layer");
    const fs::file_type kind = at->symlink_status(error).type();
    if (kind == fs::file_type::directory || kind == fs::file_type::regular) all.push_back(at->path());
  }
  if (error) return disk_fault("read layer", error.value());
  for (const fs::path& path : all) {
    const auto entry = open_file(path, O_RDONLY);
    if (!entry) return entry.refusal();
    if (auto r = sync_file(entry->get(), path); !r) return r;
  }
  return {};
}

Refusal malformed(const LayerPath& path, const std::string& why) {
  return {Errc::invalid, "invalid archive: \"" + path.text() + "\": " + why};
}

}  // namespace

Result<LayerWriter> LayerWriter::make(const std::string& directory, const std::string& files) {
  auto tree = LayerTree::make(directory);
  if (!tree) return tree.refusal();
  LayerWriter writer{*std::move(tree), std::nullopt};
  if (!files.empty()) writer.link_files(directory, files);
  return writer;
}

// A file cannot be linked from one mount into another one, even of the same file system, and the directory of the
// containers is a mount of its own. A copy of the mount above both directories has no mounts below it.
void LayerWriter::link_files(const std::string& directory, const std::string& files) {
  const auto differ = std::mismatch(directory.begin(), directory.end(), files.begin(), files.end()).first;
  const std::string above = directory.substr(0, directory.rfind('/', differ - directory.begin()) + 1);
  const UniqueFd mount{::open_tree(AT_FDCWD, above.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC)};
  if (!mount) return;
  const std::string copy = "/proc/self/fd/" + std::to_string(mount.get()) + "/";
  auto into = LayerTree::over(copy + directory.substr(above.size()));
  auto from = LayerTree::over(copy + files.substr(above.size()));
  if (!into || !from) return;
  tree_ = *std::move(into);
  files_ = *std::move(from);
}

Result<LayerWriter> LayerWriter::over(const std::string& directory, OverRules rules) {
  auto tree = LayerTree::over(directory);
  if (!tree) return tree.refusal();
  return LayerWriter{*std::move(tree), std::move(rules)};
}

Owner LayerWriter::owner_of(struct archive_entry* entry) const {
  if (over_ && over_->owner) return *over_->owner;
  return {static_cast<uid_t>(archive_entry_uid(entry)), static_cast<gid_t>(archive_entry_gid(entry))};
}

// What is mounted in a directory would be emptied with it, so such a directory stays in any case.
Result<void> LayerWriter::may_replace(int folder, const LayerPath& path, bool by_folder) const {
  struct stat there {};
  if (!over_ || ::fstatat(folder, path.name.c_str(), &there, AT_SYMLINK_NOFOLLOW) != 0) return {};
  const bool is_folder = S_ISDIR(there.st_mode);
  const bool is_mounted_file = over_->keep_mounts && !is_folder && holds_mounts(folder, path.name);
  if (is_folder == by_folder && !is_mounted_file) return {};
  const std::string name = "\"" + (over_->shown == "/" ? "" : over_->shown) + "/" + path.text() + "\"";
  if (is_mounted_file)
    return Refusal{Errc::conflict, "cannot replace mounted file " + name + ": device or resource busy"};
  if (over_->keep_kinds && is_folder)
    return Refusal{Errc::invalid,
                   "cannot overwrite directory " + name + " with non-directory \"" + over_->shown + "\""};
  if (over_->keep_kinds)
    return Refusal{Errc::invalid,
                   "cannot overwrite non-directory " + name + " with directory \"" + over_->shown + "\""};
  if (!is_folder || !holds_mounts(folder, path.name)) return {};
  return Refusal{Errc::conflict, "cannot remove directory " + name + ": device or resource busy"};
}

Result<LayerPath> LayerWriter::path_of(struct archive_entry* entry) const {
  const std::string typed = entry_path(entry);
  if (!over_ || !over_->confine) return layer_path(typed);
  return layer_path((std::filesystem::path{"/"} / typed).lexically_normal().string());
}

Result<void> LayerWriter::write(struct archive_entry* entry, TarReader& content) {
  auto path = path_of(entry);
  if (!path) return path.refusal();
  if (path->name.empty()) {
    if (archive_entry_filetype(entry) != AE_IFDIR) return malformed(*path, "the root must be a directory");
    if (over_) return {};  // it has an owner and a mode
    folders_.push_back({"", mtime_of(entry), default_acl_of(entry)});
    return set_metadata(tree_.root(), "/", entry, owner_of(entry));
  }
  auto folder = tree_.folder(path->folder);
  if (!folder) return folder.refusal();
  if (!over_ && path->name.starts_with(kWhiteout)) return whiteout(*folder, *path);
  return add(*folder, *path, entry, content);
}

Result<void> LayerWriter::whiteout(int folder, const LayerPath& path) {
  if (path.name == kOpaque) return make_opaque(folder, path.folder);
  if (path.name.starts_with(kAufsOwn)) return {};
  const std::string hidden = path.name.substr(kWhiteout.size());
  if (hidden.empty() || hidden == "." || hidden == "..") return malformed(path, "invalid whiteout");
  struct stat st {};
  if (::fstatat(folder, hidden.c_str(), &st, AT_SYMLINK_NOFOLLOW) != 0) return make_whiteout(folder, hidden);
  // This layer has the name itself: a whiteout only speaks of lower layers, so only a folder's lower content goes.
  if (!S_ISDIR(st.st_mode)) return {};
  const UniqueFd below{::openat(folder, hidden.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  return below ? make_opaque(below.get(), path.text()) : disk_fault("open " + path.text(), errno);
}

Result<void> LayerWriter::add(int folder, const LayerPath& path, struct archive_entry* entry, TarReader& content) {
  const bool hard_link = entry_is_hard_link(entry);
  const bool is_folder = !hard_link && archive_entry_filetype(entry) == AE_IFDIR;
  if (auto free = may_replace(folder, path, is_folder); !free) return free;
  if (hard_link) return add_hard_link(folder, path, entry);
  switch (archive_entry_filetype(entry)) {
    case AE_IFDIR:
      return add_folder(folder, path, entry);
    case AE_IFREG:
      return add_file(folder, path, entry, content);
    case AE_IFLNK:
      return add_symbolic_link(folder, path, entry);
    case AE_IFCHR:
    case AE_IFBLK:
    case AE_IFIFO:
      return add_node(folder, path, entry);
    default:
      return malformed(path, "unhandled kind of entry");
  }
}

Result<void> LayerWriter::add_folder(int folder, const LayerPath& path, struct archive_entry* entry) {
  struct stat st {};
  const bool is_there = ::fstatat(folder, path.name.c_str(), &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(st.st_mode);
  const bool hides = !is_there && is_whiteout(folder, path.name);
  if (!is_there) {
    if (auto r = tree_.clear(folder, path.name); !r) return r;
    if (::mkdirat(folder, path.name.c_str(), 0700) != 0 && errno != EEXIST)
      return disk_fault("mkdir " + path.text(), errno);
  }
  const UniqueFd made{::openat(folder, path.name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  if (!made) return disk_fault("open " + path.text(), errno);
  if (hides) {
    if (auto r = make_opaque(made.get(), path.text()); !r) return r;
  }
  folders_.push_back({path.text(), mtime_of(entry), default_acl_of(entry)});
  return set_metadata(made.get(), path.text(), entry, owner_of(entry));
}

Result<void> LayerWriter::add_file(int folder, const LayerPath& path, struct archive_entry* entry, TarReader& content) {
  if (auto r = tree_.clear(folder, path.name); !r) return r;
  if (link_from_files(folder, path)) {
    size_bytes_ += static_cast<std::uint64_t>(archive_entry_size(entry));
    return {};
  }
  constexpr int kFlags = O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC;
  UniqueFd file{::openat(folder, path.name.c_str(), kFlags, 0600)};
  // Another `docker cp` may write the same file of a volume at this moment. The later one wins.
  for (int attempt = 0; !file && errno == EEXIST && attempt < kCreateAttemptsMax; ++attempt) {
    if (auto r = tree_.clear(folder, path.name); !r) return r;
    file.reset(::openat(folder, path.name.c_str(), kFlags, 0600));
  }
  if (!file) return disk_fault("create " + path.text(), errno);
  std::int64_t written_end = 0;
  const auto to_file = [&](const char* bytes, std::size_t size, std::int64_t offset) {
    const std::string_view block{bytes, size};
    if (block.empty() || (over_ && is_zeros(block))) return Result<void>{};
    written_end = std::max(written_end, offset + std::ssize(block));
    return write_at(file.get(), block, offset, path.text());
  };
  if (auto r = content.data(to_file); !r) return r;
  const auto size = archive_entry_size(entry);  // a hole at the end has no block
  if (written_end != size && ::ftruncate(file.get(), size) != 0) return disk_fault("truncate " + path.text(), errno);
  size_bytes_ += static_cast<std::uint64_t>(size);
  if (auto r = set_metadata(file.get(), path.text(), entry, owner_of(entry)); !r) return r;
  const timespec times[] = {mtime_of(entry), mtime_of(entry)};
  return ::futimens(file.get(), times) == 0 ? Result<void>{} : disk_fault("set the time of " + path.text(), errno);
}

// Not a file that overlayfs has copied from a lower layer: its marks belong to that overlay.
bool LayerWriter::link_from_files(int folder, const LayerPath& path) const {
  if (!files_) return false;
  const auto from = files_->open(path.text(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  if (!from || ::fgetxattr(from->get(), "trusted.overlay.origin", nullptr, 0) >= 0) return false;
  const std::string file = "/proc/self/fd/" + std::to_string(from->get());
  if (::linkat(AT_FDCWD, file.c_str(), folder, path.name.c_str(), AT_SYMLINK_FOLLOW) != 0) return false;
  ::sync_file_range(from->get(), 0, 0, SYNC_FILE_RANGE_WRITE);  // the disk works while the archive is hashed
  return true;
}

Result<void> LayerWriter::add_hard_link(int folder, const LayerPath& path, struct archive_entry* entry) {
  auto target = layer_path(entry_link_target(entry));
  if (!target) return target.refusal();
  if (target->name.empty()) return malformed(path, "hard link to the root");
  if (target->text() == path.text()) return {};  // it is there already
  auto from = tree_.open(target->folder, O_PATH | O_DIRECTORY);
  if (!from) return malformed(path, "hard link to \"" + target->text() + "\", which is not in the layer");
  struct stat st {};
  const bool linkable = ::fstatat(from->get(), target->name.c_str(), &st, AT_SYMLINK_NOFOLLOW) == 0 &&
                        !S_ISDIR(st.st_mode) && !is_whiteout(from->get(), target->name);
  if (!linkable) return malformed(path, "hard link to \"" + target->text() + "\", which is not a file in the layer");
  if (auto r = tree_.clear(folder, path.name); !r) return r;
  if (::linkat(from->get(), target->name.c_str(), folder, path.name.c_str(), 0) != 0) {
    return disk_fault("link " + path.text(), errno);
  }
  return {};
}

Result<void> LayerWriter::add_symbolic_link(int folder, const LayerPath& path, struct archive_entry* entry) {
  if (auto r = tree_.clear(folder, path.name); !r) return r;
  // The target is a text for the container, where its root is the root; it is never followed out of the layer here.
  const std::string target = entry_link_target(entry);
  if (::symlinkat(target.c_str(), folder, path.name.c_str()) != 0) return disk_fault("symlink " + path.text(), errno);
  size_bytes_ += target.size();
  const Owner owner = owner_of(entry);
  if (::fchownat(folder, path.name.c_str(), owner.uid, owner.gid, AT_SYMLINK_NOFOLLOW) != 0) {
    return disk_fault("chown " + path.text(), errno);
  }
  return set_times(folder, path.name, mtime_of(entry));
}

Result<void> LayerWriter::add_node(int folder, const LayerPath& path, struct archive_entry* entry) {
  if (auto r = tree_.clear(folder, path.name); !r) return r;
  const mode_t kind = archive_entry_filetype(entry);
  if (::mknodat(folder, path.name.c_str(), kind | 0600U, archive_entry_rdev(entry)) != 0) {
    return disk_fault("mknod " + path.text(), errno);
  }
  const Owner owner = owner_of(entry);
  if (auto r = set_node(folder, path.name, kind | mode_of(entry), owner.uid, owner.gid); !r) return r;
  return set_times(folder, path.name, mtime_of(entry));
}

Result<void> LayerWriter::finish() {
  for (auto at = folders_.rbegin(); at != folders_.rend(); ++at) {
    const auto fd = tree_.open(at->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
    if (!fd) continue;  // a later entry took its place
    const std::string& acl = at->default_acl;
    if (!acl.empty() && ::fsetxattr(fd->get(), kDefaultAcl, acl.data(), acl.size(), 0) != 0 && errno != ENOTSUP)
      return disk_fault("set the default ACL of " + at->path, errno);
    const timespec times[2] = {at->mtime, at->mtime};
    if (::futimens(fd->get(), times) != 0) return disk_fault("utime " + at->path, errno);
  }
  return over_ ? Result<void>{} : sync_tree(tree_.root());
}

}  // namespace skein::images
