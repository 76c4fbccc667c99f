#include "runtime/containers/logs/kept_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/containers/logs/log_format.h"

namespace skein {
namespace {

constexpr std::int64_t kKeptBlockBytes = 4096;
constexpr std::int64_t kKeptCopyBytesMax = std::int64_t{4} << 20;  // bounds the time that a removal takes

struct RotatedFile {
  std::string suffix;  // "", ".1", ".2.gz"
  std::int64_t bytes = 0;
  WallTime changed;
};

std::optional<RotatedFile> rotated_file(const std::string& log_path, int age) {
  const std::string number = age == 0 ? "" : "." + std::to_string(age);
  for (const std::string& suffix : {number, number + ".gz"})
    if (struct stat info = {}; ::stat((log_path + suffix).c_str(), &info) == 0)
      return RotatedFile{suffix, info.st_size, {info.st_mtim.tv_sec * kSecondNs + info.st_mtim.tv_nsec}};
  return std::nullopt;
}

// Returns the time of the first line that it has copied.
Result<WallTime> copy_last_lines(const std::string& from, const RotatedFile& file, const std::string& to,
                                 std::int64_t bytes) {
  const UniqueFd source{::open(from.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!source || ::lseek(source.get(), -bytes, SEEK_END) < 0) return Refusal{Errc::fault, "cannot read " + from};
  std::string text = read_all(source.get()).value_or("");
  text.erase(0, text.find('\n') + 1);
  if (auto written = replace_file(to, text, Flush::none); !written) return written.refusal();
  const std::optional<LogPiece> first = parse_log_line(std::string_view{text}.substr(0, text.find('\n')));
  return first ? first->at : file.changed;
}

}  // namespace

bool has_output(const std::string& log_path) {
  const std::optional<RotatedFile> newest = rotated_file(log_path, 0);
  return (newest && newest->bytes > 0) || rotated_file(log_path, 1);
}

Result<WallTime> link_log_files(const std::string& log_path, const std::string& folder, std::int64_t bytes_max) {
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  std::filesystem::create_directory(folder, error);
  std::int64_t bytes = 0;
  for (int age = 0; !error; ++age) {
    const std::optional<RotatedFile> file = rotated_file(log_path, age);
    if (!file && age > 0) return WallTime{};
    if (!file) continue;
    const std::string from = log_path + file->suffix;
    const std::string to = folder + kKeptLogName + file->suffix;
    const std::int64_t room = std::min(bytes_max - bytes, kKeptCopyBytesMax);
    bytes += file->bytes;
    if (bytes > bytes_max)
      return age > 1 || room == 0 ? Result<WallTime>{file->changed} : copy_last_lines(from, *file, to, room);
    if (::link(from.c_str(), to.c_str()) != 0) std::filesystem::copy_file(from, to, error);
  }
  return Refusal{Errc::fault, "cannot write " + folder + ": " + error.message()};
}

std::int64_t kept_bytes(const std::string& folder) {
  std::int64_t blocks = 1;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator{folder, ignored})
    if (struct stat info = {}; ::stat(entry.path().c_str(), &info) == 0)
      blocks += (info.st_size + kKeptBlockBytes - 1) / kKeptBlockBytes;
  return blocks * kKeptBlockBytes;
}

}  // namespace skein
