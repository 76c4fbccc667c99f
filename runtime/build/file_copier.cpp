#include "runtime/build/file_copier.h"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <map>
#include <utility>

#include "runtime/containers/files/container_files.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/images/archive/decompressed_stream.h"
#include "runtime/images/archive/gzip.h"
#include "runtime/images/archive/tar_reader.h"
#include "runtime/images/store/files.h"

namespace skein::build {
namespace {

constexpr std::size_t kSentBytes = std::size_t{1} << 30;

bool is_folder_in(const std::string& root, const std::string& path) {
  return static_cast<bool>(open_in_root(root, path, O_PATH | O_DIRECTORY));
}

Result<std::string> without_links(const std::string& root, const std::string& path) {
  if (!open_in_root(root, path, O_PATH) && errno != ENOENT) return invalid(images::disk_fault(path, errno).text);
  return resolve_in_root(root, path);
}

Result<void> outcome_of(int code, const std::string& what) {
  return code >= 0 ? Result<void>{} : images::disk_fault(what, errno);
}

// Writes the entries of one source. Their paths in the target have no links.
class EntryWriter {
 public:
  EntryWriter(const CopySource& source, const CopyTarget& target) : source_{source}, target_{target} {}

  Result<void> write(const std::string& from, const std::string& to, const struct stat& info) {
    name_ = last_name_of(to);
    if (name_.starts_with(".wh.")) return invalid("cannot copy " + to + ": in a layer, such a name removes a file");
    if (auto entered = enter(folder_above(to)); !entered) return entered;
    struct stat there = {};
    const bool exists = ::fstatat(folder_.get(), name_.c_str(), &there, AT_SYMLINK_NOFOLLOW) == 0;
    if (exists && S_ISDIR(there.st_mode) != S_ISDIR(info.st_mode))
      return invalid(S_ISDIR(info.st_mode) ? "cannot copy to non-directory: " + to
                                           : "cannot replace directory " + to + " with a file");
    if (exists && !S_ISDIR(there.st_mode) && ::unlinkat(folder_.get(), name_.c_str(), 0) != 0)
      return images::disk_fault("remove " + to, errno);
    if (S_ISREG(info.st_mode)) return write_file(from, to, info);
    if (auto made = exists && S_ISDIR(there.st_mode) ? Result<void>{} : create(from, to, info); !made) return made;
    return set_metadata(to, info);
  }

  // Of a folder, after its content is written.
  Result<void> restore_time(const std::string& to, const struct stat& info) {
    name_ = last_name_of(to);
    auto entered = enter(folder_above(to));
    return entered ? set_time(to, info) : entered;
  }

 private:
  Result<void> enter(const std::string& path) {
    if (folder_ && path == folder_path_) return {};
    folder_ = open_in_root(target_.root, path, O_PATH | O_DIRECTORY);
    folder_path_ = path;
    return outcome_of(folder_.get(), "open " + path);
  }

  Result<void> create(const std::string& from, const std::string& to, const struct stat& info) const {
    if (S_ISDIR(info.st_mode)) return outcome_of(::mkdirat(folder_.get(), name_.c_str(), 0700), "mkdir " + to);
    if (!S_ISLNK(info.st_mode))
      return outcome_of(::mknodat(folder_.get(), name_.c_str(), info.st_mode & S_IFMT, info.st_rdev), "mknod " + to);
    const UniqueFd link = open_in_root(source_.root, from, O_PATH | O_NOFOLLOW);
    return outcome_of(::symlinkat(link_at(link.get(), "").c_str(), folder_.get(), name_.c_str()), "symlink " + to);
  }

  Result<void> write_file(const std::string& from, const std::string& to, const struct stat& info) {
    const std::string& first =
        info.st_nlink > 1 ? linked_.try_emplace({info.st_dev, info.st_ino}, to).first->second : to;
    if (first != to) {
      const UniqueFd above = open_in_root(target_.root, folder_above(first), O_PATH | O_DIRECTORY);
      return outcome_of(::linkat(above.get(), last_name_of(first).c_str(), folder_.get(), name_.c_str(), 0),
                        "link " + to);
    }
    const UniqueFd in = open_in_root(source_.root, from, O_RDONLY | O_NOFOLLOW);
    if (!in) return images::disk_fault("open " + from, errno);
    const UniqueFd out{::openat(folder_.get(), name_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
    if (!out) return images::disk_fault("create " + to, errno);
    for (ssize_t sent = 0; (sent = ::sendfile(out.get(), in.get(), nullptr, kSentBytes)) != 0;)
      if (sent < 0 && errno != EINTR) return images::disk_fault("write " + to, errno);
    if (auto set = set_metadata(to, info); !set) return set;
    const std::string capabilities = capabilities_of(in.get());
    if (capabilities.empty()) return {};
    return outcome_of(::fsetxattr(out.get(), "security.capability", capabilities.data(), capabilities.size(), 0),
                      "set the capabilities of " + to);
  }

  // The owner comes first, because its change clears setuid.
  Result<void> set_metadata(const std::string& to, const struct stat& info) const {
    const images::Owner owner = target_.owner.value_or(images::Owner{info.st_uid, info.st_gid});
    if (::fchownat(folder_.get(), name_.c_str(), owner.uid, owner.gid, AT_SYMLINK_NOFOLLOW) != 0)
      return images::disk_fault("chown " + to, errno);
    if (!S_ISLNK(info.st_mode) && ::fchmodat(folder_.get(), name_.c_str(), target_.mode.apply(info.st_mode), 0) != 0)
      return images::disk_fault("chmod " + to, errno);
    return set_time(to, info);
  }

  Result<void> set_time(const std::string& to, const struct stat& info) const {
    const std::array<timespec, 2> times{info.st_mtim, info.st_mtim};
    return outcome_of(::utimensat(folder_.get(), name_.c_str(), times.data(), AT_SYMLINK_NOFOLLOW), "utime " + to);
  }

  const CopySource& source_;
  const CopyTarget& target_;
  UniqueFd folder_;  // of the current entry
  std::string folder_path_, name_;
  std::map<std::pair<dev_t, ino_t>, std::string> linked_;  // files with several names: the first one written
};

Result<void> copy_content(const CopySource& source, const std::string& folder, const CopyTarget& target) {
  EntryWriter writer{source, target};
  for (const ListedFile& entry : source.content)
    if (auto done = writer.write(path_below(source.path, entry.name), path_below(folder, entry.name), entry.info);
        !done)
      return done;
  for (const ListedFile& entry : source.content) {
    if (!S_ISDIR(entry.info.st_mode)) continue;
    if (auto done = writer.restore_time(path_below(folder, entry.name), entry.info); !done) return done;
  }
  return {};
}

Result<void> copy_source(const CopySource& source, const CopyTarget& target) {
  const images::Owner owner = target.owner.value_or(images::Owner{});
  const mode_t mode = source.unpacks ? 0755 : target.mode.folder_mode();
  if (source.is_folder() || source.unpacks || target.path.ends_with('/') || is_folder_in(target.root, target.path)) {
    const auto folder = make_folders(target.root, target.path, owner, mode);
    if (!folder) return folder.refusal();
    if (source.unpacks) return unpack_archive(source, target.root, *folder, target.owner);
    if (source.is_folder()) return copy_content(source, *folder, target);
    if (source.name.empty()) return invalid("cannot determine the name of the file in " + target.path);
    return EntryWriter{source, target}.write(source.path, path_below(*folder, source.name), source.info);
  }
  const auto file = without_links(target.root, target.path);
  const auto above = file ? make_folders(target.root, folder_above(*file), owner, mode) : file;
  return above ? EntryWriter{source, target}.write(source.path, *file, source.info) : above.refusal();
}

// Ends at the first error, so that a reader that reads ahead gets the bytes before it.
ByteSource until_damage(ByteSource source, std::optional<Refusal>& damage) {
  return [source = std::move(source), &damage](char* into, std::size_t size_max) -> Result<std::size_t> {
    const auto count = source(into, size_max);
    if (!count && !damage) damage = count.refusal();
    return count ? *count : std::size_t{0};
  };
}

}  // namespace

Result<std::string> make_folders(const std::string& root, const std::string& path, images::Owner owner, mode_t mode) {
  auto folder = without_links(root, path);
  if (!folder || is_folder_in(root, *folder)) return folder;
  if (open_in_root(root, *folder, O_PATH)) return invalid("mkdir " + *folder + ": not a directory");
  std::string present = *folder;
  while (present != "/" && !is_folder_in(root, present)) present = folder_above(present);
  if (auto made = make_dirs_in_root(root, *folder, owner.uid, owner.gid); !made) return made.refusal();
  for (std::string made = *folder; mode != 0755 && made != present; made = folder_above(made)) {
    const UniqueFd opened = open_in_root(root, made, O_RDONLY | O_DIRECTORY);
    if (!opened || ::fchmod(opened.get(), mode) != 0) return images::disk_fault("chmod " + made, errno);
  }
  return folder;
}

Result<bool> is_archive(const std::string& root, const std::string& path) {
  struct stat info = {};
  const UniqueFd file = open_in_root(root, path, O_PATH);
  if (!file || ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode) || info.st_size == 0) return false;
  const auto bytes = images::file_source("/proc/self/fd/" + std::to_string(file.get()));
  if (!bytes) return false;
  std::optional<Refusal> damage;
  images::DecompressedStream plain{until_damage(images::gunzipped(*bytes), damage)};
  images::TarReader tar{until_damage(plain.source(), damage)};
  if (const auto first = tar.next(); first && *first != nullptr) return true;
  return damage ? Result<bool>{*damage} : Result<bool>{false};
}

Result<void> unpack_archive(const CopySource& source, const std::string& root, const std::string& folder,
                            const std::optional<images::Owner>& owner) {
  const UniqueFd file = open_in_root(source.root, source.path, O_PATH);
  const auto bytes = images::file_source("/proc/self/fd/" + std::to_string(file.get()));
  return bytes ? write_files(root, folder, *bytes, {.owner = owner}) : bytes.refusal();
}

Result<void> copy_into(const std::vector<CopySource>& sources, const CopyTarget& target) {
  const auto is_one_file = [](const CopySource& source) { return !source.is_folder() && !source.unpacks; };
  const bool replaces_own_file = sources.size() > 1 && is_one_file(sources.front()) && !target.path.ends_with('/') &&
                                 !is_folder_in(target.root, target.path);
  if (replaces_own_file)
    return invalid(
        "When using COPY with more than one source file, the destination must be a directory and end with a /");
  for (const CopySource& source : sources)
    if (auto copied = copy_source(source, target); !copied) return copied;
  return {};
}

}  // namespace skein::build
