#include "netmesh/kernel/sysctl.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace skein::mesh {
namespace {

std::string path_of(std::string key) {
  CHECK(is_network_sysctl(key), "not a network sysctl");
  std::replace(key.begin(), key.end(), '.', '/');
  return "/proc/sys/" + key;
}

Refusal sysctl_fault(const char* what, const std::string& key, int error) {
  return Refusal{error == ENOENT ? Errc::not_found : Errc::fault,
                 fmt::format("{} sysctl {}: {}", what, key, std::strerror(error))};
}

}  // namespace

Result<std::string> read_sysctl(const std::string& key) {
  const int fd = ::open(path_of(key).c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return sysctl_fault("read", key, errno);
  std::array<char, 4096> buffer{};
  const ssize_t n = ::read(fd, buffer.data(), buffer.size());
  const int error = errno;
  ::close(fd);
  if (n < 0) return sysctl_fault("read", key, error);
  return single_spaced({buffer.data(), static_cast<std::size_t>(n)});
}

namespace {

// One write(2): the kernel takes a setting whole or not at all.
Result<void> write_setting(const std::string& path, const std::string& key, const std::string& value) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  if (fd < 0) return sysctl_fault("write", key, errno);
  const ssize_t n = ::write(fd, value.data(), value.size());
  const int error = errno;
  ::close(fd);
  if (n != static_cast<ssize_t>(value.size())) return sysctl_fault("write", key, error);
  return {};
}

// The name of an interface may have dots.
Result<void> write_disable_ipv6(const std::string& interface, const char* value) {
  const std::string path = "/proc/sys/net/ipv6/conf/" + interface + "/disable_ipv6";
  auto written = write_setting(path, "net.ipv6.conf." + interface + ".disable_ipv6", value);
  if (!written && written.refusal().code != Errc::not_found) return written;
  return {};
}

}  // namespace

Result<void> write_sysctl(const std::string& key, const std::string& value) {
  return write_setting(path_of(key), key, value);
}

Result<void> start_without_ipv6() { return write_disable_ipv6("default", "1"); }
Result<void> disable_ipv6(const std::string& interface) { return write_disable_ipv6(interface, "1"); }
Result<void> enable_ipv6(const std::string& interface) { return write_disable_ipv6(interface, "0"); }

}  // namespace skein::mesh
