#include "runtime/images/store/files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "events/base/files.h"
#include "runtime/images/digest.h"

namespace skein::images {
namespace {

void (*crash_hook)(const char*) = nullptr;

void crash_point(const char* step) {
  if (crash_hook) crash_hook(step);
}

std::string folder_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

Result<void> write_aside(const std::string& aside, std::string_view content) {
  crash_point("write aside");
  auto fd = open_file(aside, O_WRONLY | O_CREAT);  // not truncated first: its space may be all that there is
  if (!fd) return fd.refusal();
  if (auto r = write_all(fd->get(), content, aside); !r) return r;
  if (::ftruncate(fd->get(), static_cast<off_t>(content.size())) != 0) return disk_fault("truncate " + aside, errno);
  return sync_file(fd->get(), aside);
}

}  // namespace

void set_crash_hook(void (*hook)(const char*)) { crash_hook = hook; }

Refusal disk_fault(const std::string& what, int error) {
  return {Errc::fault, what + ": " + std::generic_category().message(error)};
}

Result<UniqueFd> open_file(const std::string& path, int flags, unsigned mode) {
  UniqueFd fd{::open(path.c_str(), flags | O_CLOEXEC, mode)};
  if (!fd) return disk_fault("open " + path, errno);
  return fd;
}

Result<void> write_all(int fd, std::string_view bytes, const std::string& path) {
  if (!skein::write_all(fd, bytes)) return disk_fault("write " + path, errno);
  return {};
}

Result<std::string> read_file(const std::string& path, std::uint64_t size_max) {
  auto fd = open_file(path, O_RDONLY);
  if (!fd) return fd.refusal();
  struct stat st {};
  if (::fstat(fd->get(), &st) != 0) return disk_fault("stat " + path, errno);
  const auto size = static_cast<std::uint64_t>(st.st_size);
  if (size > size_max)
    return Refusal{Errc::invalid, path + " is too large: the limit is " + std::to_string(size_max) + " bytes"};
  std::optional<std::string> content = read_all(fd->get());
  if (!content) return disk_fault("read " + path, errno);
  return *std::move(content);
}

Result<void> make_directory(const std::string& path) {
  std::string prefix;
  for (std::size_t end = path.find('/', 1);; end = path.find('/', end + 1)) {
    prefix = path.substr(0, end);
    if (::mkdir(prefix.c_str(), 0700) != 0 && errno != EEXIST) return disk_fault("mkdir " + prefix, errno);
    if (end == std::string::npos) return {};
  }
}

Result<void> sync_file(int fd, const std::string& path) {
  crash_point("sync file");
  if (::fsync(fd) != 0) return disk_fault("fsync " + path, errno);
  return {};
}

Result<void> sync_directory(const std::string& path) {
  auto fd = open_file(path, O_RDONLY | O_DIRECTORY);
  if (!fd) return fd.refusal();
  return sync_file(fd->get(), path);
}

Result<void> sync_filesystem(int fd, const std::string& path) {
  crash_point("sync filesystem");
  if (::syncfs(fd) != 0) return disk_fault("syncfs " + path, errno);
  return {};
}

Result<void> rename_durably(const std::string& from, const std::string& to, bool replace) {
  crash_point("rename");
  const unsigned flags = replace ? 0U : static_cast<unsigned>(RENAME_NOREPLACE);
  if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), flags) != 0) {
    if (!replace && (errno == EEXIST || errno == ENOTEMPTY)) return Refusal{Errc::already_exists, to};
    return disk_fault("rename " + from + " to " + to, errno);
  }
  crash_point("renamed");
  return sync_directory(folder_of(to));
}

Result<void> replace_file(const std::string& aside, const std::string& path, std::string_view content) {
  if (auto r = write_aside(aside, content); !r) return r;
  return rename_durably(aside, path, true);
}

Result<void> exchange_file(const std::string& aside, const std::string& path, std::string_view content) {
  if (auto r = write_aside(aside, content); !r) return r;
  if (::renameat2(AT_FDCWD, aside.c_str(), AT_FDCWD, path.c_str(), RENAME_EXCHANGE) != 0)
    return rename_durably(aside, path, true);
  return sync_directory(folder_of(path));
}

std::vector<std::string> digests_in(const std::string& directory) {
  std::vector<std::string> digests;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
    std::string digest = "sha256:" + entry.path().filename().string();
    if (is_sha256(digest)) digests.push_back(std::move(digest));
  }
  std::sort(digests.begin(), digests.end());
  return digests;
}

}  // namespace skein::images
