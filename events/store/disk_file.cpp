#include "events/store/disk_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

namespace skein {
namespace {

Refusal fault_at(const std::string& path, const char* doing, int error) {
  return {Errc::fault, std::string{"cannot "} + doing + " " + path + ": " + std::generic_category().message(error)};
}

}  // namespace

Result<DiskFile> DiskFile::open(const std::string& path, int flags) {
  const int fd = ::open(path.c_str(), flags | O_CLOEXEC, 0600);
  if (fd < 0) return fault_at(path, "open", errno);
  return DiskFile{fd, path};
}

DiskFile::DiskFile(DiskFile&& other) noexcept : fd_{std::exchange(other.fd_, -1)}, path_{std::move(other.path_)} {}

DiskFile& DiskFile::operator=(DiskFile&& other) noexcept {
  std::swap(fd_, other.fd_);
  std::swap(path_, other.path_);
  return *this;
}

DiskFile::~DiskFile() {
  if (fd_ >= 0) close(fd_);
}

Refusal DiskFile::fault(const char* doing, int error) const { return fault_at(path_, doing, error); }

Result<std::uint64_t> DiskFile::size() const {
  struct stat facts {};
  if (fstat(fd_, &facts) != 0) return fault("read", errno);
  return static_cast<std::uint64_t>(facts.st_size);
}

Result<void> DiskFile::read_at(std::uint64_t offset, std::span<char> bytes) const {
  while (!bytes.empty()) {
    const ssize_t got = pread(fd_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return fault("read", errno);
    if (got == 0) return Refusal{Errc::fault, path_ + " is shorter than expected"};
    bytes = bytes.subspan(static_cast<std::size_t>(got));
    offset += static_cast<std::uint64_t>(got);
  }
  return {};
}

Result<void> DiskFile::write_at(std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t put = pwrite(fd_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (put < 0 && errno == EINTR) continue;
    if (put < 0 && (errno == ENOSPC || errno == EDQUOT)) return Refusal{Errc::exhausted, fault("write", errno).text};
    if (put < 0) return fault("write", errno);
    bytes.remove_prefix(static_cast<std::size_t>(put));
    offset += static_cast<std::uint64_t>(put);
  }
  return {};
}

Result<void> DiskFile::sync() {
  if (fdatasync(fd_) != 0) return fault("flush", errno);
  return {};
}

Result<void> DiskFile::try_lock() {
  if (flock(fd_, LOCK_EX | LOCK_NB) == 0) return {};
  if (errno == EWOULDBLOCK) return Refusal{Errc::conflict, path_ + " is locked by another process"};
  return fault("lock", errno);
}

Result<void> DiskFile::check_in_place() const {
  struct stat open {};
  struct stat there {};
  if (fstat(fd_, &open) != 0) return fault("read", errno);
  if (::stat(path_.c_str(), &there) != 0) return fault("find", errno);
  if (open.st_dev == there.st_dev && open.st_ino == there.st_ino) return {};
  return Refusal{Errc::fault, path_ + " was replaced by another file while it was in use"};
}

Result<std::string> read_whole_file(const std::string& path) {
  auto file = DiskFile::open(path, O_RDONLY);
  if (!file) return file.refusal();
  const auto size = file->size();
  if (!size) return size.refusal();
  std::string content(*size, '\0');
  if (auto read = file->read_at(0, content); !read) return read.refusal();
  return content;
}

// The old file keeps a name until it is overwritten, so that a crash in between is made up for at the next start.
Result<void> replace_secret_file(const std::string& path, std::string_view content) {
  if (auto cleared = clear_replaced_secrets(path); !cleared) return cleared;
  const std::string old = path + ".old";
  if (::link(path.c_str(), old.c_str()) != 0 && errno != ENOENT) return fault_at(old, "make", errno);
  if (auto replaced = replace_file(path, content); !replaced) return replaced;
  return remove_secret_file(old);
}

// With a second name it is still in use: a crash came before it was replaced.
Result<void> remove_secret_file(const std::string& path) {
  struct stat facts {};
  if (::lstat(path.c_str(), &facts) != 0) return errno == ENOENT ? Result<void>{} : fault_at(path, "find", errno);
  if (S_ISREG(facts.st_mode) && facts.st_nlink == 1) {
    auto file = DiskFile::open(path, O_WRONLY | O_NOFOLLOW);
    if (!file) return file.refusal();
    if (auto wiped = file->write_at(0, std::string(static_cast<std::size_t>(facts.st_size), '\0')); !wiped)
      return wiped;
    if (auto synced = file->sync(); !synced) return synced;
  }
  if (::unlink(path.c_str()) != 0) return fault_at(path, "remove", errno);
  return flush_folder_of(path);
}

Result<void> clear_replaced_secrets(const std::string& path) {
  if (auto removed = remove_secret_file(path + ".new"); !removed) return removed;
  return remove_secret_file(path + ".old");
}

}  // namespace skein
