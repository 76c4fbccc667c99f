#include "runtime/wire/unauthenticated_connections.h"

#include <fcntl.h>
#include <netdb.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "events/base/unique_fd.h"

namespace skein {
namespace {

// "10.0.0.7:41234"; empty: the connection has ended.
std::string peer_name_of(int fd) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  std::array<char, NI_MAXHOST> host{};
  std::array<char, NI_MAXSERV> port{};
  if (::getpeername(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0 ||
      ::getnameinfo(reinterpret_cast<const sockaddr*>(&address), size, host.data(), host.size(), port.data(),
                    port.size(), NI_NUMERICHOST | NI_NUMERICSERV) != 0)
    return {};
  constexpr std::string_view kMapped = "::ffff:";  // an IPv4 client of an IPv6 socket
  std::string_view name = host.data();
  if (name.starts_with(kMapped) && name.find('.') != std::string_view::npos) name.remove_prefix(kMapped.size());
  return std::string{name.substr(0, name.find('%'))} + ":" + port.data();
}

// "ipv6:%5B2001:db8::7%5D:41234" gives "2001:db8::7:41234".
std::string peer_name_in(std::string_view uri) {
  uri.remove_prefix(uri.find(':') + 1);
  const std::size_t colon = uri.rfind(':');
  if (colon == std::string_view::npos) return {};
  std::string_view host = uri.substr(0, colon);
  for (const std::string_view bracket : {"%5B", "["})
    if (host.starts_with(bracket)) host.remove_prefix(bracket.size());
  return std::string{host.substr(0, host.find_first_of("%]"))} + std::string{uri.substr(colon)};
}

}  // namespace

// It exists to detect a concurrent close, which ThreadSanitizer would report as a race with fstat().
bool UnauthenticatedConnections::Socket::is_at(int descriptor) const {
  struct stat now {};
  return ::fstatat(descriptor, "", &now, AT_EMPTY_PATH) == 0 && now.st_dev == device && now.st_ino == inode;
}

// gRPC may close `fd` at any moment, and another file may get its number. A duplicate stays what it is.
void UnauthenticatedConnections::Socket::shut_down() const {
  if (!is_at(fd)) return;
  const UniqueFd duplicate{::fcntl(fd, F_DUPFD_CLOEXEC, 0)};
  if (is_at(duplicate.get())) ::shutdown(duplicate.get(), SHUT_RDWR);
}

void UnauthenticatedConnections::forget(UnauthenticatedList::Id id) {
  list_.remove(id);
  if (const auto entry = sockets_.extract(id); !entry.empty()) by_peer_.erase(entry.mapped().peer);
}

void UnauthenticatedConnections::add(int fd, UnauthenticatedList::Id arrival) {
  struct stat file {};
  const std::string peer = peer_name_of(fd);
  if (peer.empty() || ::fstat(fd, &file) != 0) return;
  const MutexLock lock{mutex_};
  if (const auto earlier = by_peer_.find(peer); earlier != by_peer_.end()) forget(earlier->second);
  if (sockets_.size() >= std::min(total_max_, kOfAddressMax))
    for (auto next = sockets_.begin(); next != sockets_.end();)
      if (const auto& [id, socket] = *next++; !socket.is_at(socket.fd)) forget(id);
  by_peer_[peer] = arrival;
  sockets_.emplace(arrival, Socket{fd, file.st_dev, file.st_ino, peer, std::chrono::steady_clock::now()});
  if (const std::optional<UnauthenticatedList::Id> surplus = list_.add(arrival, peer.substr(0, peer.rfind(':')))) {
    sockets_.at(*surplus).shut_down();
    forget(*surplus);
  }
}

// Older ones do not count, because a client can make gRPC stop reading from it.
std::size_t UnauthenticatedConnections::count_unread() {
  const auto since = std::chrono::steady_clock::now() - std::chrono::seconds{1};
  const MutexLock lock{mutex_};
  std::size_t count = 0;
  for (const auto& [id, socket] : sockets_) {
    if (socket.added < since) continue;
    if (int bytes = 0; ::ioctl(socket.fd, FIONREAD, &bytes) == 0 && bytes > 0 && socket.is_at(socket.fd)) ++count;
  }
  return count;
}

std::string UnauthenticatedConnections::address_of(int fd) {
  const std::string peer = peer_name_of(fd);
  return peer.substr(0, peer.rfind(':'));
}

void UnauthenticatedConnections::is_of_node(const std::string& peer) {
  const std::string name = peer_name_in(peer);
  const MutexLock lock{mutex_};
  if (const auto found = by_peer_.find(name); found != by_peer_.end()) forget(found->second);
}

}  // namespace skein
