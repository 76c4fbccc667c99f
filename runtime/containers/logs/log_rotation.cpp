#include "runtime/containers/logs/log_rotation.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <array>
#include <cstdio>
#include <memory>
#include <string_view>

namespace skein {
namespace {

constexpr std::size_t kRotationBlockBytes = 64 * 1024;
constexpr const char* kPacked = ".gz";

struct CloseGz {
  void operator()(gzFile file) const { gzclose(file); }
};
using Gz = std::unique_ptr<gzFile_s, CloseGz>;

std::string name_of(const std::string& path, int age) { return age == 0 ? path : path + "." + std::to_string(age); }

void shift(const std::string& path, int files, const char* suffix) {
  ::unlink((name_of(path, files - 1) + suffix).c_str());
  for (int age = files - 2; age >= 0; --age)
    std::rename((name_of(path, age) + suffix).c_str(), (name_of(path, age + 1) + suffix).c_str());
}

void keep_time(const UniqueFd& from, const UniqueFd& to) {
  struct stat info = {};
  if (::fstat(from.get(), &info) != 0) return;
  const std::array<timespec, 2> times{info.st_atim, info.st_mtim};
  ::futimens(to.get(), times.data());
}

// An empty file beside the log, with the time of the last file that was dropped.
std::string dropped_mark_of(const std::string& path) { return path.substr(0, path.rfind('/')) + "/output.dropped"; }

void pack(const std::string& path) {
  const UniqueFd from{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  const auto half_made = path + ".tmp";
  UniqueFd to{::open(half_made.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
  const Gz packing{from && to ? gzdopen(::fcntl(to.get(), F_DUPFD_CLOEXEC, 3), "wb1") : nullptr};
  if (!packing) return;
  std::array<char, kRotationBlockBytes> block;
  ssize_t count = 0;
  while ((count = ::read(from.get(), block.data(), block.size())) > 0) {
    if (gzwrite(packing.get(), block.data(), static_cast<unsigned>(count)) != count) count = -1;
    if (count < 0) break;
  }
  const bool whole = count == 0 && gzflush(packing.get(), Z_FINISH) == Z_OK;
  keep_time(from, to);
  if (whole && ::fsync(to.get()) == 0 && std::rename(half_made.c_str(), (path + kPacked).c_str()) == 0) {
    ::unlink(path.c_str());
    return;
  }
  spdlog::warn("containers: cannot compress log file={:?}", path);
  ::unlink(half_made.c_str());
}

bool is_packed(int fd) {
  std::array<unsigned char, 2> magic{};
  return ::pread(fd, magic.data(), magic.size(), 0) == 2 && magic[0] == 0x1f && magic[1] == 0x8b;
}

}  // namespace

bool has_outgrown(const LogSettings& settings, const std::string& path) {
  struct stat info = {};
  return !settings.spooled && settings.rotated_here() && ::stat(path.c_str(), &info) == 0 &&
         info.st_size >= settings.max_size;
}

void rotate_log(const LogSettings& settings, const std::string& path, const std::string& bundle) {
  if (!has_outgrown(settings, path)) return;
  const UniqueFd control{::open((bundle + "/ctl").c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC)};
  if (!control) return;  // the monitor has gone; nothing is written any more
  shift_log_files(settings, path);
  constexpr std::string_view kReopen = "2 0 0\n";  // conmon's control protocol: reopen the logs
  (void)!::write(control.get(), kReopen.data(), kReopen.size());
  pack_log_files(settings, path);
}

void shift_log_files(const LogSettings& settings, const std::string& path) {
  if (const UniqueFd oldest = open_log(path, settings.max_file - 1))
    keep_time(oldest, UniqueFd{::open(dropped_mark_of(path).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)});
  shift(path, settings.max_file, "");
  if (settings.compress) shift(path, settings.max_file, kPacked);  // otherwise such files are logrotate's
}

void pack_log_files(const LogSettings& settings, const std::string& path) {
  if (settings.compress && settings.max_file > 2 && ::access(name_of(path, 2).c_str(), F_OK) == 0)
    pack(name_of(path, 2));
}

WallTime dropped_until(const std::string& path) {
  struct stat info = {};
  if (::stat(dropped_mark_of(path).c_str(), &info) != 0) return {};
  return {info.st_mtim.tv_sec * kSecondNs + info.st_mtim.tv_nsec};
}

UniqueFd open_log(const std::string& path, int age) {
  UniqueFd fd{::open(name_of(path, age).c_str(), O_RDONLY | O_CLOEXEC)};
  if (!fd) fd.reset(::open((name_of(path, age) + kPacked).c_str(), O_RDONLY | O_CLOEXEC));
  return fd;
}

UniqueFd unpacked(UniqueFd file) {
  if (!file || !is_packed(file.get())) return file;
  const Gz packed{gzdopen(::fcntl(file.get(), F_DUPFD_CLOEXEC, 3), "rb")};
  UniqueFd out{::memfd_create("log", MFD_CLOEXEC)};
  std::array<char, kRotationBlockBytes> block;
  int count = 0;
  while (packed && out && (count = gzread(packed.get(), block.data(), block.size())) > 0) {
    if (::write(out.get(), block.data(), static_cast<std::size_t>(count)) != count) break;
  }
  ::lseek(out.get(), 0, SEEK_SET);
  keep_time(file, out);
  return out;
}

bool is_part(const UniqueFd& reading, const UniqueFd& file) {
  struct stat mine = {}, its = {};
  if (::fstat(reading.get(), &mine) != 0 || ::fstat(file.get(), &its) != 0) return false;
  if (mine.st_dev == its.st_dev && mine.st_ino == its.st_ino) return true;
  return is_packed(file.get()) && mine.st_mtim.tv_sec == its.st_mtim.tv_sec &&
         mine.st_mtim.tv_nsec == its.st_mtim.tv_nsec;
}

}  // namespace skein
