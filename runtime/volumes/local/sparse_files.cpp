#include "runtime/volumes/local/sparse_files.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <linux/openat2.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <filesystem>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/volumes/pools/subvolumes.h"

namespace skein {
namespace {

constexpr std::int64_t kExtentBytesMax = std::int64_t{1} << 20;

// Both ends are little-endian.
struct SparseFileHead {
  std::int64_t path_bytes = 0, size = 0, changed_s = 0, changed_ns = 0;
};
struct SparseExtent {
  std::int64_t offset = 0, length = 0;  // length 0: the file has no further one
};

bool send_bytes(int socket, const void* bytes, std::size_t count) {
  return ::send(socket, bytes, count, MSG_NOSIGNAL) == static_cast<ssize_t>(count);
}

bool receive_bytes(int socket, void* bytes, std::size_t count) {
  return ::recv(socket, bytes, count, MSG_WAITALL) == static_cast<ssize_t>(count);
}

UniqueFd open_beneath(int folder, const std::string& path, unsigned flags) {
  open_how how = {};
  how.flags = flags | O_CLOEXEC;
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS;
  return UniqueFd{static_cast<int>(::syscall(SYS_openat2, folder, path.c_str(), &how, sizeof how))};
}

// The file may change meanwhile; the next pass then sends it again.
bool send_extents(int file, std::int64_t size, int socket) {
  std::string data(kExtentBytesMax, '\0');
  for (std::int64_t at = ::lseek(file, 0, SEEK_DATA); at >= 0 && at < size; at = ::lseek(file, at, SEEK_DATA)) {
    const std::int64_t end = std::clamp<std::int64_t>(::lseek(file, at, SEEK_HOLE), at + 1, size);
    while (at < end) {
      const SparseExtent extent{
          at, ::pread(file, data.data(), static_cast<std::size_t>(std::min(end - at, kExtentBytesMax)), at)};
      if (extent.length <= 0) return extent.length == 0;
      if (!send_bytes(socket, &extent, sizeof extent) ||
          !send_bytes(socket, data.data(), static_cast<std::size_t>(extent.length)))
        return false;
      at += extent.length;
    }
    errno = 0;
  }
  return errno == 0 || errno == ENXIO;
}

// Replaces what has that name, so that no other link of it changes.
UniqueFd create_beneath(int folder, const std::filesystem::path& path) {
  UniqueFd parent = open_beneath(folder, ".", O_PATH | O_DIRECTORY);
  for (const std::filesystem::path& name : path.parent_path()) {
    if (parent && !name.is_absolute()) ::mkdirat(parent.get(), name.c_str(), 0700);
    if (parent) parent = open_beneath(parent.get(), name, O_PATH | O_DIRECTORY);
  }
  if (!parent) return {};
  ::unlinkat(parent.get(), path.filename().c_str(), 0);
  return UniqueFd{::openat(parent.get(), path.filename().c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
}

Refusal damaged_sparse_stream() { return invalid("the stream of sparse files is damaged, or has ended early"); }

Result<void> receive_sparse_file(int folder, const SparseFileHead& head, int socket) {
  if (head.path_bytes <= 0 || head.path_bytes > PATH_MAX || head.size < 0) return damaged_sparse_stream();
  std::string path(static_cast<std::size_t>(head.path_bytes), '\0'), data;
  if (!receive_bytes(socket, path.data(), path.size()) || path.contains('\0')) return damaged_sparse_stream();
  const UniqueFd file = create_beneath(folder, path);
  if (!file) return pools::cannot("create a sparse file");
  for (SparseExtent extent; receive_bytes(socket, &extent, sizeof extent);) {
    if (extent.length == 0) {
      const std::array<timespec, 2> times{{{0, UTIME_OMIT}, {head.changed_s, head.changed_ns}}};
      if (::ftruncate(file.get(), head.size) == 0 && ::futimens(file.get(), times.data()) == 0) return {};
      return pools::cannot("finish a sparse file");
    }
    if (extent.length < 0 || extent.length > kExtentBytesMax) break;
    data.resize(static_cast<std::size_t>(extent.length));
    if (!receive_bytes(socket, data.data(), data.size())) break;
    if (::lseek(file.get(), extent.offset, SEEK_SET) < 0 || !write_all(file.get(), data))
      return pools::cannot("write a sparse file");
  }
  return damaged_sparse_stream();
}

}  // namespace

Result<void> send_sparse_files(const std::string& folder, const std::vector<std::string>& paths, int socket) {
  const UniqueFd top = pools::open_folder(folder);
  if (!top) return pools::cannot("open " + folder);
  for (const std::string& path : paths) {
    // A container may have put a device there, which must not be opened.
    const UniqueFd found = open_beneath(top.get(), path, O_PATH);
    if (!found && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP)) continue;
    struct stat info = {};
    if (!found || ::fstat(found.get(), &info) != 0) return pools::cannot("examine a sparse file");
    if (!S_ISREG(info.st_mode)) continue;
    const UniqueFd file{::open(("/proc/self/fd/" + std::to_string(found.get())).c_str(), O_RDONLY | O_CLOEXEC)};
    const SparseFileHead head{std::ssize(path), info.st_size, info.st_mtim.tv_sec, info.st_mtim.tv_nsec};
    const SparseExtent end;
    errno = file ? 0 : errno;
    if (!file || !send_bytes(socket, &head, sizeof head) || !send_bytes(socket, path.data(), path.size()) ||
        !send_extents(file.get(), info.st_size, socket) || !send_bytes(socket, &end, sizeof end))
      return pools::cannot("send a sparse file");
  }
  return {};
}

Result<void> receive_sparse_files(const std::string& folder, int socket) {
  const UniqueFd top = pools::open_folder(folder);
  if (!top) return pools::cannot("open " + folder);
  for (SparseFileHead head;;) {
    const ssize_t count = ::recv(socket, &head, sizeof head, MSG_WAITALL);
    if (count == 0) return {};
    if (count != sizeof head) return damaged_sparse_stream();
    if (Result<void> received = receive_sparse_file(top.get(), head, socket); !received) return received;
  }
}

}  // namespace skein
