#include "runtime/volumes/local/incoming_copy.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "events/base/files.h"
#include "events/base/sizes.h"
#include "runtime/input/json_text.h"

namespace skein {
namespace {

constexpr std::chrono::milliseconds kCopyLockPause{50};
constexpr int kCopyLockAttempts = 400;  // longer than keepalives take to find a dead connection
constexpr std::uint64_t kDiskReserveMax = std::uint64_t{1} << 30;
constexpr std::uint64_t kInodeReserveMax = 10'000;
constexpr std::uintmax_t kVolumeFileBytesMax = 4 << 20;

Refusal copy_fault(const std::string& action, const std::string& path) {
  return {Errc::fault, "cannot " + action + " " + path + ": " + std::strerror(errno)};
}

// Volumes reads these fields with their types taken for granted.
bool describes_plain_volume(const nlohmann::json& about) {
  if (!about.is_object()) return true;  // counts as missing
  const nlohmann::json none = nlohmann::json::object();
  const nlohmann::json labels = about.value("labels", none);
  return about.value("options", none) == none && labels.is_object() &&
         std::all_of(labels.begin(), labels.end(), [](const nlohmann::json& value) { return value.is_string(); }) &&
         (!about.contains("created") || about["created"].is_number_integer()) &&
         (!about.contains("anonymous") || about["anonymous"].is_boolean());
}

}  // namespace

Result<IncomingCopy> IncomingCopy::open(const std::string& folder, const Gate& gate) {
  for (int attempt = 0; attempt < kCopyLockAttempts; ++attempt) {
    if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) return copy_fault("create", folder);
    UniqueFd lock{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
    if (!lock && errno != ENOENT) return copy_fault("open", folder);
    struct stat locked = {};
    struct stat named = {};
    if (lock && ::flock(lock.get(), LOCK_EX | LOCK_NB) == 0 && ::fstat(lock.get(), &locked) == 0 &&
        ::stat(folder.c_str(), &named) == 0 && named.st_ino == locked.st_ino)
      return IncomingCopy{folder, std::move(lock)};
    if (!gate.wait_for(kCopyLockPause)) break;
  }
  return Refusal{Errc::unavailable, "an earlier pass of this move has not ended yet"};
}

bool IncomingCopy::is_whole() const { return ::access(marker().c_str(), F_OK) == 0; }

bool IncomingCopy::has_volume() const {
  std::error_code error;
  const bool is_empty = std::filesystem::is_empty(copy(), error);
  return error ? error != std::errc::no_such_file_or_directory : !is_empty;
}

std::string IncomingCopy::volume() const { return read_text(folder_ + "/volume"); }

Result<void> IncomingCopy::begin_pass(const std::string& name) const {
  if (volume() != name)
    if (auto named = replace_file(folder_ + "/volume", name, Flush::none); !named) return named;
  if (::unlink(marker().c_str()) != 0 && errno != ENOENT) return copy_fault("delete", marker());
  if (::mkdir(copy().c_str(), 0700) != 0 && errno != EEXIST) return copy_fault("create", copy());
  if (::fsync(lock_.get()) != 0) return copy_fault("flush", folder_);
  return {};
}

Result<void> IncomingCopy::check_space(const std::string& hostname) const {
  struct statvfs disk = {};
  if (::fstatvfs(lock_.get(), &disk) != 0) return copy_fault("measure", folder_);
  const std::uint64_t reserve = std::min<std::uint64_t>(disk.f_blocks * disk.f_frsize / 20, kDiskReserveMax);
  const bool has_bytes = disk.f_bavail * disk.f_frsize >= reserve;
  if (has_bytes && disk.f_favail >= std::min<std::uint64_t>(disk.f_files / 20, kInodeReserveMax)) return {};
  return Refusal{Errc::exhausted,
                 "the disk of " + hostname + " has no space for the volume: " +
                     (has_bytes ? "too few inodes are free"
                                : binary_size(static_cast<std::int64_t>(reserve)) + " must stay free")};
}

// syncfs() reports the write errors since its descriptor was opened, which was before the pass.
Result<void> IncomingCopy::end_pass() const {
  if (::syncfs(lock_.get()) != 0) return copy_fault("flush", folder_);
  return replace_file(marker(), "");
}

Result<void> IncomingCopy::check_layout() const {
  namespace fs = std::filesystem;
  const std::string about = copy() + "/volume.json";
  std::error_code error;
  const fs::file_type type = fs::symlink_status(about, error).type();
  const bool is_described = type == fs::file_type::not_found ||
                            (type == fs::file_type::regular && fs::file_size(about, error) <= kVolumeFileBytesMax &&
                             describes_plain_volume(json_or_null(read_text(about), kStoredJson)));
  if (is_described && fs::is_directory(fs::symlink_status(copy() + "/_data", error))) return {};
  return invalid("what the other node has sent is not a plain volume");
}

Result<void> IncomingCopy::remove() const {
  if (::unlink(marker().c_str()) == 0) ::fsync(lock_.get());
  std::error_code error;
  std::filesystem::remove_all(folder_, error);
  if (error) return Refusal{Errc::fault, "cannot delete " + folder_ + ": " + error.message()};
  return {};
}

}  // namespace skein
