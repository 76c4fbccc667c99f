#include "runtime/node/root_lock.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>

#include "events/base/files.h"

namespace skein {

RootLock::~RootLock() {
  if (fd_ >= 0) ::close(fd_);
}
RootLock::RootLock(RootLock&& other) noexcept : fd_{std::exchange(other.fd_, -1)} {}
RootLock& RootLock::operator=(RootLock&& other) noexcept {
  std::swap(fd_, other.fd_);
  return *this;
}

namespace {

// Files of dockerd's that Skein has no name for. Where Skein has a lock beside them, it has used the folder before.
bool is_dockers(const std::string& dir) {
  const auto has = [&dir](const char* name) { return path_exists(dir + "/" + name); };
  return !has("lock") && (has("network/files/local-kv.db") || has("volumes/metadata.db") || has("buildkit") ||
                          has("swarm/docker-state.json"));
}

}  // namespace

Result<RootLock> RootLock::take(const std::string& dir) {
  if (is_dockers(dir))
    return Refusal{Errc::invalid,
                   fmt::format("{} holds the data of dockerd, which Skein does not change. Choose another folder with "
                               "--data-root or \"data-root\" in the configuration file; \"skein migrate --from "
                               "unix:///var/run/docker.sock\" then takes over what dockerd has",
                               dir)};
  std::error_code error;
  std::filesystem::create_directories(dir, error);
  if (error) return Refusal{Errc::fault, fmt::format("{}: {}", dir, error.message())};
  RootLock lock;
  lock.fd_ = ::open((dir + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock.fd_ < 0) return Refusal{Errc::fault, fmt::format("{}/lock: {}", dir, std::strerror(errno))};
  if (::flock(lock.fd_, LOCK_EX | LOCK_NB) != 0)
    return Refusal{
        Errc::unavailable,
        fmt::format("{} is in use by another skeind; use a different --data-root and --exec-root for each daemon",
                    dir)};
  return lock;
}

namespace {

// Alive, and not merely waiting to be reaped.
bool runs(long pid) {
  std::ifstream stat{fmt::format("/proc/{}/stat", pid)};
  std::string text;
  if (!std::getline(stat, text)) return false;
  const auto name_end = text.rfind(") ");  // the name may hold anything
  return name_end != std::string::npos && text[name_end + 2] != 'Z' && text[name_end + 2] != 'X';
}

}  // namespace

Result<void> write_pidfile(const std::string& path) {
  long other = 0;
  if (std::ifstream{path} >> other && other != ::getpid() && runs(other))
    return Refusal{Errc::unavailable,
                   fmt::format("process with PID {} is still running; stop it, or remove {} if it is something else",
                               other, path)};
  return replace_file(path, std::to_string(::getpid()) + "\n");
}

}  // namespace skein
