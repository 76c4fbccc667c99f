#include "events/base/files.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "events/base/unique_fd.h"

namespace skein {
namespace {

Refusal file_fault(const char* doing, const std::string& path) {
  return {Errc::fault, std::string{"cannot "} + doing + " " + path + ": " + std::generic_category().message(errno)};
}

}  // namespace

Result<void> flush_folder_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  const std::string folder = slash == std::string::npos ? "." : path.substr(0, slash + 1);
  const UniqueFd fd{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!fd || ::fsync(fd.get()) != 0) return file_fault("flush", folder);
  return {};
}

bool is_shortage(int error) { return error == EMFILE || error == ENFILE || error == ENOMEM; }

bool write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(fd, bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

std::optional<std::string> read_all(int fd) {
  std::string content;
  for (std::array<char, 16384> piece;;) {
    const ssize_t size = ::read(fd, piece.data(), piece.size());
    if (size == 0) return content;
    if (size < 0 && errno != EINTR) return std::nullopt;
    if (size > 0) content.append(piece.data(), static_cast<std::size_t>(size));
  }
}

std::optional<std::string> read_file(const std::string& path) {
  const UniqueFd fd{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  return fd ? read_all(fd.get()) : std::nullopt;
}

std::string read_text(const std::string& path) { return read_file(path).value_or(std::string{}); }

Result<void> replace_file(const std::string& path, std::string_view content, Flush flush) {
  const std::string draft = path + ".new";
  ::unlink(draft.c_str());  // left by a crash, or created by somebody else
  const UniqueFd fd{::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600)};
  if (!fd) return file_fault("create", draft);
  if (!write_all(fd.get(), content)) return file_fault("write", draft);
  if (flush != Flush::none && ::fsync(fd.get()) != 0) return file_fault("flush", draft);
  if (std::rename(draft.c_str(), path.c_str()) != 0) return file_fault("replace", path);
  return flush == Flush::all ? flush_folder_of(path) : Result<void>{};
}

Result<void> flush_file_system(const std::string& folder) {
  const UniqueFd fd{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  return fd && ::syncfs(fd.get()) == 0 ? Result<void>{} : file_fault("flush", folder);
}

bool path_exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

void discard_path(const std::string& path) {
  std::error_code ignored;
  std::filesystem::remove_all(path, ignored);
}

}  // namespace skein
