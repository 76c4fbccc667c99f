#include "tools/skein/rehearsal/rehearsal_space.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <cctype>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <utility>

namespace skein::cli {
namespace {

constexpr const char* kDockerSocket = "/run/docker.sock";
constexpr unsigned long kListening = 0x10000;  // __SO_ACCEPTCON in /proc/net/unix
constexpr const char* kMountPoint = "/tmp";    // used until cover(), only in the new namespace

Refusal trouble(std::string_view what) {
  return {errno == EPERM ? Errc::forbidden : Errc::fault,
          fmt::format("cannot separate the rehearsal from the real cluster: {}: {}", what, std::strerror(errno))};
}

std::string descriptor_path(const UniqueFd& fd) { return fmt::format("/proc/self/fd/{}", fd.get()); }

bool is_skeind(const std::filesystem::path& process) {
  std::string name;
  std::ifstream file{process / "comm"};
  return std::getline(file, name) && name == "skeind";
}

std::set<std::string> socket_inodes(const std::filesystem::path& process) {
  constexpr std::string_view kSocket = "socket:[";
  std::set<std::string> inodes;
  std::error_code error;
  for (const auto& fd : std::filesystem::directory_iterator{process / "fd", error}) {
    const std::string target = std::filesystem::read_symlink(fd.path(), error).string();
    if (target.starts_with(kSocket)) inodes.insert(target.substr(kSocket.size(), target.size() - kSocket.size() - 1));
  }
  return inodes;
}

// Columns of net/unix: Num RefCount Protocol Flags Type St Inode Path
void add_listening(const std::filesystem::path& process, std::vector<std::string>& into) {
  const std::set<std::string> own = socket_inodes(process);
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::read_symlink(process / "cwd", error);
  std::ifstream table{process / "net/unix"};
  for (std::string line; std::getline(table, line);) {
    std::istringstream fields{line};
    std::string skipped, inode, path;
    unsigned long flags = 0;
    fields >> skipped >> skipped >> skipped >> std::hex >> flags >> skipped >> skipped >> inode;
    std::getline(fields >> std::ws, path);
    if ((flags & kListening) != 0 && own.contains(inode) && !path.empty() && path.front() != '@')
      into.push_back((folder / path).string());
  }
}

}  // namespace

std::vector<std::string> daemon_sockets() {
  std::vector<std::string> out{kDockerSocket};
  std::error_code error;
  for (const auto& process : std::filesystem::directory_iterator{"/proc", error}) {
    const std::string name = process.path().filename().string();
    if (std::isdigit(static_cast<unsigned char>(name.front())) != 0 && is_skeind(process.path()))
      add_listening(process.path(), out);
  }
  return out;
}

std::string identity_of_socket(const std::string& path) {
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0 || !S_ISSOCK(info.st_mode)) return "";
  return fmt::format("{}:{}", info.st_dev, info.st_ino);
}

RehearsalSpace::RehearsalSpace(UniqueFd folder, std::vector<Real> real)
    : folder_fd_{std::move(folder)}, folder_{descriptor_path(folder_fd_)}, real_{std::move(real)} {}

Result<RehearsalSpace> RehearsalSpace::enter(const std::vector<std::string>& sockets) {
  if (::unshare(CLONE_NEWNS) != 0) return trouble("unshare");
  // New mounts outside still appear in this namespace; mounts made here do not appear outside.
  if (::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0) return trouble("mount /");
  std::vector<Real> real;
  for (const std::string& path : sockets) {
    UniqueFd place{::open(path.c_str(), O_PATH | O_CLOEXEC)};  // opened first, because it may be below the mount point
    if (place) real.push_back({path, std::move(place)});
  }
  if (::mount("skein-rehearsal", kMountPoint, "tmpfs", MS_NOSUID | MS_NODEV, "mode=0700") != 0) return trouble("tmpfs");
  UniqueFd folder{::open(kMountPoint, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!folder) return trouble(kMountPoint);
  return RehearsalSpace{std::move(folder), std::move(real)};
}

Result<void> RehearsalSpace::cover() {
  for (const Real& each : real_)
    if (::mount(socket().c_str(), descriptor_path(each.place).c_str(), nullptr, MS_BIND, nullptr) != 0)
      return trouble(each.path);
  if (::umount2(kMountPoint, MNT_DETACH) != 0) return trouble(kMountPoint);
  return {};
}

std::vector<std::string> RehearsalSpace::uncovered() const {
  const std::string copy = identity_of_socket(socket());
  std::vector<std::string> out;
  for (const Real& each : real_)
    if (const std::string there = identity_of_socket(each.path); !there.empty() && there != copy)
      out.push_back(each.path);
  return out;
}

}  // namespace skein::cli
