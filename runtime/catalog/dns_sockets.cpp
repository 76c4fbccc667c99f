#include "runtime/catalog/dns_sockets.h"

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "runtime/catalog/loop_acceptor.h"
#include "runtime/input/stranger_list.h"

namespace skein::catalog {
namespace {

constexpr std::size_t kQueryMax = 4096;

}  // namespace

Result<int> DnsSockets::datagrams_beside(int listening) {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  const int socket = ::getsockname(listening, address, &size) != 0
                         ? -1
                         : ::socket(storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (socket >= 0 && ::bind(socket, address, size) == 0) return socket;
  const Refusal why{Errc::fault, std::string{"cannot receive DNS queries by UDP: "} + std::strerror(errno)};
  if (socket >= 0) ::close(socket);
  return why;
}

void DnsSockets::serve(int datagrams, int listening) {
  loop_.post([this, datagrams, listening] {
    loop_.watch(datagrams, EPOLLIN, [this, datagrams](std::uint32_t) { on_datagram(datagrams); });
    accept_in_loop(loop_, listening, [this](int socket) { on_connection(socket); });
  });
}

void DnsSockets::on_datagram(int socket) {
  std::array<char, kQueryMax> buffer{};
  sockaddr_storage from{};
  socklen_t length = sizeof from;
  auto* const address = reinterpret_cast<sockaddr*>(&from);
  const ssize_t size = ::recvfrom(socket, buffer.data(), buffer.size(), MSG_DONTWAIT, address, &length);
  if (size <= 0) return;
  const std::string reply = reply_({buffer.data(), static_cast<std::size_t>(size)}, false);
  if (!reply.empty()) ::sendto(socket, reply.data(), reply.size(), MSG_NOSIGNAL | MSG_DONTWAIT, address, length);
}

void DnsSockets::on_connection(int socket) {
  const auto last_use = [](const auto& entry) { return entry.second->last_use; };
  if (connections_.size() >= within_open_files(kConnectionsMax, 16))
    drop(std::ranges::min_element(connections_, {}, last_use)->first);
  const auto connection = std::make_shared<Connection>();
  connection->last_use = ++uses_;
  connections_[socket] = connection;
  loop_.watch(socket, EPOLLIN, [this, socket](std::uint32_t) { on_stream(socket); });
  end_when_idle(socket, connection);
}

// `known` detects whether the socket number belongs to a later connection.
void DnsSockets::end_when_idle(int socket, const std::shared_ptr<Connection>& connection) {
  const std::weak_ptr<Connection> known = connection;
  loop_.after(kIdle, [this, socket, known, before = connection->last_use] {
    const std::shared_ptr<Connection> there = known.lock();
    if (!there) return;
    there->last_use == before ? drop(socket) : end_when_idle(socket, there);
  });
}

void DnsSockets::drop(int socket) {
  if (connections_.erase(socket) > 0) loop_.forget(socket);
}

void DnsSockets::on_stream(int socket) {
  const auto found = connections_.find(socket);
  if (found == connections_.end()) return;
  const std::shared_ptr<Connection> connection = found->second;
  std::array<char, kQueryMax> buffer{};
  const ssize_t size = ::recv(socket, buffer.data(), buffer.size(), 0);
  if (size < 0 && errno == EAGAIN) return;
  if (size <= 0 || connection->in.size() > 2 * kQueryMax) return drop(socket);
  connection->in.append(buffer.data(), static_cast<std::size_t>(size));
  if (!answer(socket, *connection)) drop(socket);
}

// Over TCP, each message is preceded by its length.
bool DnsSockets::answer(int socket, Connection& connection) {
  std::string& in = connection.in;
  while (in.size() >= 2) {
    std::uint16_t length = 0;
    std::memcpy(&length, in.data(), sizeof length);
    length = ntohs(length);
    if (in.size() < 2U + length) return true;
    connection.last_use = ++uses_;
    const std::string reply = reply_(in.substr(2, length), true);
    in.erase(0, 2U + length);
    if (reply.empty() || reply.size() > UINT16_MAX) return false;
    const std::uint16_t framed = htons(static_cast<std::uint16_t>(reply.size()));
    const std::string message = std::string{reinterpret_cast<const char*>(&framed), sizeof framed} + reply;
    if (::send(socket, message.data(), message.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(message.size()))
      return false;
  }
  return true;
}

}  // namespace skein::catalog
