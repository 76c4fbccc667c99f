#include "runtime/containers/files/archive_packer.h"

#include <archive.h>
#include <archive_entry.h>
#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <locale.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>

#include <array>
#include <cerrno>

#include "runtime/containers/files/root_fs.h"
#include "runtime/images/archive/tar_reader.h"

namespace skein {
namespace {

constexpr std::size_t kArchiveBlockBytes = 64 * 1024;
constexpr const char* kCapability = "security.capability";
constexpr const char* kOpaqueName = ".wh..opq";  // after ".wh.": marks a folder that hides the one in lower layers

// /proc and /sys of a running container. They are not its files, and some of them cannot be read.
bool is_of_kernel(int folder) {
  struct statfs system = {};
  return ::fstatfs(folder, &system) == 0 && (system.f_type == PROC_SUPER_MAGIC || system.f_type == SYSFS_MAGIC);
}

la_ssize_t pass_on(struct archive*, void* sink, const void* bytes, std::size_t size) {
  const std::string_view block{static_cast<const char*>(bytes), size};
  return (*static_cast<const ArchivePacker::Sink*>(sink))(block) ? static_cast<la_ssize_t>(size) : -1;
}

// In the C locale, libarchive marks names that are not ASCII as binary, with a warning, and readers complain about the
// mark. In a UTF-8 locale, it writes UTF-8 names as pax requires. Sets the locale for this thread and scope.
class TextLocale {
 public:
  TextLocale() : before_{::uselocale(utf8())} {}
  ~TextLocale() { ::uselocale(before_); }
  TextLocale(const TextLocale&) = delete;
  TextLocale& operator=(const TextLocale&) = delete;

 private:
  static locale_t utf8() {
    static const locale_t kLocale = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    return kLocale;  // null: the locale is missing, and uselocale() changes nothing
  }
  locale_t before_;
};

struct FreeEntry {
  void operator()(struct archive_entry* entry) const { ::archive_entry_free(entry); }
};

void add_attribute(struct archive_entry* entry, int file, const char* name) {
  const auto size = ::fgetxattr(file, name, nullptr, 0);
  if (size <= 0) return;
  std::string value(static_cast<std::size_t>(size), '\0');
  const auto got = ::fgetxattr(file, name, value.data(), value.size());
  if (got > 0) ::archive_entry_xattr_add_entry(entry, name, value.data(), static_cast<std::size_t>(got));
}

void add_attributes(struct archive_entry* entry, int file) {
  std::string names(64 * 1024, '\0');  // the kernel's limit
  const auto size = ::flistxattr(file, names.data(), names.size());
  for (std::size_t at = 0; size > 0 && at < static_cast<std::size_t>(size); at += ::strlen(names.data() + at) + 1) {
    const std::string_view name = names.data() + at;
    if (name.starts_with("user.") || name.starts_with("system.posix_acl_") || name == kCapability)
      add_attribute(entry, file, names.data() + at);
  }
}

}  // namespace

struct ArchivePacker::OpenFolder {
  OpenFolder(int folder, std::string its_name) : entries{::fdopendir(folder)}, shown{std::move(its_name)} {}
  ~OpenFolder() {
    if (entries != nullptr) ::closedir(entries);
  }
  OpenFolder(const OpenFolder&) = delete;
  OpenFolder& operator=(const OpenFolder&) = delete;

  DIR* const entries;
  const std::string shown;
};

ArchivePacker::ArchivePacker(const Sink& sink, Rules rules)
    : archive_{::archive_write_new()}, rules_{std::move(rules)} {
  CHECK(archive_);
  ::archive_write_set_format_pax_restricted(archive_);
  CHECK(::archive_write_set_options(archive_, "xattrheader=SCHILY") == ARCHIVE_OK);  // the format of other programs
  ::archive_write_set_bytes_in_last_block(archive_, 1);
  ::archive_write_open(archive_, const_cast<Sink*>(&sink), nullptr, pass_on, nullptr);
}

// archive_write_free() alone would write the end of the archive.
ArchivePacker::~ArchivePacker() {
  ::archive_write_fail(archive_);
  ::archive_write_free(archive_);
}

Refusal ArchivePacker::broken(const std::string& what) { return {Errc::fault, "cannot pack the files: " + what}; }

Result<void> ArchivePacker::add(int folder, const std::string& name, const std::string& shown) {
  if (auto added = add_one(folder, name, shown); !added) return added;
  return add_open();
}

Result<void> ArchivePacker::add_content(int folder) {
  auto opened = std::make_unique<OpenFolder>(::openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC), "");
  if (opened->entries == nullptr) return broken(std::string{"open: "} + ::strerror(errno));
  open_.push_back(std::move(opened));
  return add_open();
}

Result<void> ArchivePacker::add_open() {
  while (!open_.empty()) {
    const OpenFolder& inner = *open_.back();
    errno = 0;
    const struct dirent* each = ::readdir(inner.entries);
    if (each == nullptr && errno != 0) return broken("read " + inner.shown + ": " + ::strerror(errno));
    if (each == nullptr) {
      open_.pop_back();
      continue;
    }
    const std::string entry = each->d_name;
    if (entry == "." || entry == "..") continue;
    const bool needs_slash = !inner.shown.empty() && inner.shown.back() != '/';
    const std::string shown = inner.shown + (needs_slash ? "/" : "") + entry;
    if (rules_.leaves_out && rules_.leaves_out(shown)) continue;
    if (auto added = add_one(::dirfd(inner.entries), entry, shown); !added) return added;
  }
  return {};
}

Result<void> ArchivePacker::add_one(int folder, const std::string& name, const std::string& shown) {
  struct stat info = {};
  if (::fstatat(folder, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
    return errno == ENOENT ? Result<void>{} : broken("stat " + shown + ": " + ::strerror(errno));
  if (S_ISSOCK(info.st_mode)) return {};
  if (rules_.as_layer && S_ISCHR(info.st_mode) && info.st_rdev == 0) return write_whiteout(shown);
  const bool is_folder = S_ISDIR(info.st_mode);
  UniqueFd file;
  if (is_folder || S_ISREG(info.st_mode)) {
    file.reset(::openat(folder, name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!file && errno == ENOENT) return {};
    if (!file || ::fstat(file.get(), &info) != 0) return broken("open " + shown + ": " + ::strerror(errno));
    if (S_ISDIR(info.st_mode) != is_folder) return broken(shown + " has changed while it was read");
  }
  if (auto written = write_entry(info, folder, name, file, shown); !written) return written;
  const bool has_content = S_ISREG(info.st_mode) && (linked_of(info) == nullptr || *linked_of(info) == shown);
  if (!is_folder) return has_content ? copy(file.get(), shown) : Result<void>{};
  if (rules_.as_layer && is_opaque_folder(file.get()))
    if (auto marked = write_whiteout(shown + "/" + kOpaqueName); !marked) return marked;
  const bool may_be_mount = (shown.ends_with("proc") || shown.ends_with("sys")) && !open_.empty();
  if (may_be_mount && is_of_kernel(file.get())) return {};
  auto opened = std::make_unique<OpenFolder>(::fcntl(file.get(), F_DUPFD_CLOEXEC, 3), shown);
  if (opened->entries == nullptr) return broken("open " + shown + ": " + ::strerror(errno));
  open_.push_back(std::move(opened));
  return {};
}

Result<void> ArchivePacker::write_entry(const struct stat& info, int folder, const std::string& name,
                                        const UniqueFd& file, const std::string& shown) {
  const TextLocale names;
  const std::unique_ptr<struct archive_entry, FreeEntry> entry{::archive_entry_new()};
  ::archive_entry_copy_stat(entry.get(), &info);
  ::archive_entry_set_pathname(entry.get(), shown.c_str());
  if (S_ISLNK(info.st_mode)) ::archive_entry_set_symlink(entry.get(), link_at(folder, name).c_str());
  if (rules_.all_attributes && file)
    add_attributes(entry.get(), file.get());
  else if (S_ISREG(info.st_mode))
    add_attribute(entry.get(), file.get(), kCapability);
  if ((rules_.as_layer || rules_.keeps_links) && S_ISREG(info.st_mode) && info.st_nlink > 1) {
    const auto& first = linked_.emplace(std::pair{info.st_dev, info.st_ino}, shown).first->second;
    if (first != shown) ::archive_entry_set_hardlink(entry.get(), first.c_str());
  }
  const int code = ::archive_write_header(archive_, entry.get());
  if (code == ARCHIVE_OK || code == ARCHIVE_WARN) return {};
  const char* why = ::archive_error_string(archive_);
  return broken(why != nullptr ? shown + ": " + why : "the reader has disconnected");
}

const std::string* ArchivePacker::linked_of(const struct stat& info) const {
  const auto found = linked_.find({info.st_dev, info.st_ino});
  return found == linked_.end() ? nullptr : &found->second;
}

// Writes an empty file ".wh.NAME" in the folder of the removed file.
Result<void> ArchivePacker::write_whiteout(const std::string& shown) {
  const TextLocale names;
  const std::size_t name = shown.rfind('/') + 1;  // 0: in the top folder
  const std::unique_ptr<struct archive_entry, FreeEntry> entry{::archive_entry_new()};
  ::archive_entry_set_pathname(entry.get(), (shown.substr(0, name) + ".wh." + shown.substr(name)).c_str());
  ::archive_entry_set_filetype(entry.get(), AE_IFREG);
  ::archive_entry_set_size(entry.get(), 0);
  const int code = ::archive_write_header(archive_, entry.get());
  return code == ARCHIVE_OK || code == ARCHIVE_WARN ? Result<void>{} : broken("the reader has disconnected");
}

// Copies the size in the header: data that was added since is left out, and libarchive pads a file that has shrunk.
Result<void> ArchivePacker::copy(int file, const std::string& shown) {
  std::array<char, kArchiveBlockBytes> block;
  while (true) {
    const ssize_t count = ::read(file, block.data(), block.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return broken("read " + shown + ": " + ::strerror(errno));
    const auto written = ::archive_write_data(archive_, block.data(), static_cast<std::size_t>(count));
    if (written < 0) return broken("the reader has disconnected");
    if (written < count || count == 0) return {};
  }
}

Result<void> ArchivePacker::add_read(struct archive_entry* entry, images::TarReader& reader) {
  const std::string name = images::entry_path(entry), target = images::entry_link_target(entry);
  if (::archive_entry_sparse_count(entry) > 0) return invalid("an entry of the archive has holes");
  const bool is_hard_link = images::entry_is_hard_link(entry);
  ::archive_entry_copy_pathname(entry, name.c_str());
  ::archive_entry_copy_hardlink(entry, is_hard_link ? target.c_str() : nullptr);
  if (!is_hard_link && !target.empty()) ::archive_entry_copy_symlink(entry, target.c_str());
  if (const TextLocale names; ::archive_write_header(archive_, entry) < ARCHIVE_WARN) return broken(name);
  return reader.data([&](const char* bytes, std::size_t size, std::int64_t) {
    return ::archive_write_data(archive_, bytes, size) < 0 ? broken(name) : Result<void>{};
  });
}

Result<void> ArchivePacker::finish() {
  return ::archive_write_close(archive_) == ARCHIVE_OK ? Result<void>{} : broken("the reader has disconnected");
}

}  // namespace skein
