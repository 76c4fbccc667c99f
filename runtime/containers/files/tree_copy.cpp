#include "runtime/containers/files/tree_copy.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "events/base/unique_fd.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/store/layer_tree.h"

namespace skein {
namespace {

using FileId = std::pair<dev_t, ino_t>;

Refusal copy_fault(const std::string& path) { return {Errc::fault, "cannot copy " + path + ": " + ::strerror(errno)}; }

FileId id_of(const struct stat& info) { return {info.st_dev, info.st_ino}; }

struct CloseFolder {
  void operator()(DIR* folder) const { ::closedir(folder); }
};
using Folder = std::unique_ptr<DIR, CloseFolder>;

void copy_attributes(int from, int into) {
  std::vector<char> names(static_cast<std::size_t>(std::max<ssize_t>(::flistxattr(from, nullptr, 0), 0)));
  const auto size = ::flistxattr(from, names.data(), names.size());
  for (ssize_t at = 0; at < size; at += static_cast<ssize_t>(::strlen(names.data() + at)) + 1) {
    const char* name = names.data() + at;
    std::vector<char> value(static_cast<std::size_t>(std::max<ssize_t>(::fgetxattr(from, name, nullptr, 0), 0)));
    const auto length = ::fgetxattr(from, name, value.data(), value.size());
    if (length >= 0) ::fsetxattr(into, name, value.data(), static_cast<std::size_t>(length), 0);
  }
}

// The order matters: chown clears setuid, so the mode follows it; it clears capabilities, so attributes come last.
bool copy_metadata(const struct stat& info, int from, int into) {
  const std::array<timespec, 2> times{info.st_atim, info.st_mtim};
  if (::fchown(into, info.st_uid, info.st_gid) != 0 || ::fchmod(into, info.st_mode & 07777) != 0) return false;
  copy_attributes(from, into);
  return ::futimens(into, times.data()) == 0;
}

bool copy_range(int from, int into, off_t at, off_t end) {
  while (at < end) {
    off_t read_at = at, write_at = at;
    const auto count = ::copy_file_range(from, &read_at, into, &write_at, static_cast<std::size_t>(end - at), 0);
    if (count <= 0) break;
    at += count;
  }
  std::array<char, 64 * 1024> block;  // used between different file systems
  while (at < end) {
    const auto wanted = std::min<std::size_t>(block.size(), static_cast<std::size_t>(end - at));
    const auto count = ::pread(from, block.data(), wanted, at);
    if (count == 0) return true;  // the file has shrunk
    if (count < 0 || ::pwrite(into, block.data(), static_cast<std::size_t>(count), at) != count) return false;
    at += count;
  }
  return true;
}

// Keeps holes if the file system supports them.
bool copy_data(int from, int into, off_t size) {
  for (off_t at = 0; at < size;) {
    const off_t data = ::lseek(from, at, SEEK_DATA);
    if (data < 0 && errno == ENXIO) break;
    const off_t hole = data < 0 ? size : ::lseek(from, data, SEEK_HOLE);
    const off_t end = hole < 0 ? size : std::min(hole, size);
    if (!copy_range(from, into, std::max(at, data), end)) return false;
    at = std::max(end, at + 1);
  }
  return ::ftruncate(into, size) == 0;
}

class TreeCopy {
 public:
  explicit TreeCopy(int into) : into_{into} {}

  Result<void> run(int from) {
    Level top{Folder{::fdopendir(::fcntl(from, F_DUPFD_CLOEXEC, 3))}, UniqueFd{::fcntl(into_, F_DUPFD_CLOEXEC, 3)}};
    if (!top.from) return copy_fault("the directory");
    levels_.push_back(std::move(top));
    while (!levels_.empty()) {
      errno = 0;
      const struct dirent* each = ::readdir(levels_.back().from.get());
      if (each == nullptr && errno != 0) return copy_fault(levels_.back().path);
      const std::string name = each != nullptr ? each->d_name : "";
      if (name == "." || name == "..") continue;
      if (auto done = each != nullptr ? copy(name) : leave(); !done) return done;
    }
    return {};
  }

 private:
  struct Level {
    Folder from;
    UniqueFd into;
    std::string path{};   // relative to the top folder, ending with a slash
    struct stat info {};  // of the source
    bool is_new = false;  // created by this copy, which sets its owner and mode at the end
  };
  struct Copied {
    std::string path;
    FileId id;
  };

  Result<void> leave() {
    const Level level = std::move(levels_.back());
    levels_.pop_back();
    if (level.is_new && !copy_metadata(level.info, ::dirfd(level.from.get()), level.into.get()))
      return copy_fault(level.path);
    return {};
  }

  Result<void> copy(const std::string& name) {
    const Level& level = levels_.back();
    const int from = ::dirfd(level.from.get()), into = level.into.get();
    const std::string path = level.path + name;
    struct stat info = {};
    if (::fstatat(from, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) return copy_fault(path);
    if (S_ISDIR(info.st_mode)) return enter(info, name);
    if (info.st_nlink > 1 && link_again(id_of(info), into, name)) return {};
    const bool made = S_ISREG(info.st_mode)   ? copy_file(from, into, name, info)
                      : S_ISLNK(info.st_mode) ? copy_link(from, into, name, info)
                                              : copy_node(into, name, info);
    if (!made) return errno == EEXIST ? Result<void>{} : copy_fault(path);
    struct stat copied = {};
    if (info.st_nlink > 1 && ::fstatat(into, name.c_str(), &copied, AT_SYMLINK_NOFOLLOW) == 0)
      linked_[id_of(info)] = {path, id_of(copied)};
    return {};
  }

  Result<void> enter(const struct stat& info, const std::string& name) {
    constexpr int kFlags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    const Level& above = levels_.back();
    const std::string path = above.path + name + "/";
    const bool is_new = ::mkdirat(above.into.get(), name.c_str(), 0700) == 0;
    if (!is_new && errno != EEXIST) return copy_fault(path);
    UniqueFd into{::openat(above.into.get(), name.c_str(), kFlags)};
    if (!into && (errno == ENOTDIR || errno == ELOOP || errno == ENOENT)) return {};  // another process has replaced it
    if (!into) return copy_fault(path);
    Folder from{::fdopendir(::openat(::dirfd(above.from.get()), name.c_str(), kFlags))};
    if (!from) return copy_fault(path);
    levels_.push_back({std::move(from), std::move(into), path, info, is_new});
    return {};
  }

  static bool copy_file(int from, int into, const std::string& name, const struct stat& info) {
    const UniqueFd source{::openat(from, name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
    if (!source) return false;
    const UniqueFd made{::openat(into, name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600)};
    return made && copy_data(source.get(), made.get(), info.st_size) && copy_metadata(info, source.get(), made.get());
  }
  static bool copy_link(int from, int into, const std::string& name, const struct stat& info) {
    const std::array<timespec, 2> times{info.st_atim, info.st_mtim};
    return ::symlinkat(link_at(from, name).c_str(), into, name.c_str()) == 0 &&
           ::fchownat(into, name.c_str(), info.st_uid, info.st_gid, AT_SYMLINK_NOFOLLOW) == 0 &&
           ::utimensat(into, name.c_str(), times.data(), AT_SYMLINK_NOFOLLOW) == 0;
  }
  static bool copy_node(int into, const std::string& name, const struct stat& info) {
    return ::mknodat(into, name.c_str(), (info.st_mode & S_IFMT) | 0600U, info.st_rdev) == 0 &&
           static_cast<bool>(images::set_node(into, name, info.st_mode, info.st_uid, info.st_gid));
  }

  // False: the file was not copied yet, or its copy was removed.
  bool link_again(const FileId& source, int into, const std::string& name) const {
    const auto known = linked_.find(source);
    if (known == linked_.end()) return false;
    struct open_how how = {};
    how.flags = O_PATH | O_NOFOLLOW | O_CLOEXEC;
    how.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS;
    const char* path = known->second.path.c_str();
    const UniqueFd first{static_cast<int>(::syscall(SYS_openat2, into_, path, &how, sizeof how))};
    struct stat info = {};
    if (!first || ::fstat(first.get(), &info) != 0 || id_of(info) != known->second.id) return false;
    const auto by_descriptor = "/proc/self/fd/" + std::to_string(first.get());
    return ::linkat(AT_FDCWD, by_descriptor.c_str(), into, name.c_str(), AT_SYMLINK_FOLLOW) == 0;
  }

  const int into_;
  std::vector<Level> levels_;
  std::map<FileId, Copied> linked_;  // by the source's id
};

}  // namespace

Result<void> copy_tree(int from_folder, int into_folder) { return TreeCopy{into_folder}.run(from_folder); }

}  // namespace skein
