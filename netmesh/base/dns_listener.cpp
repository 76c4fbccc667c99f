#include "netmesh/base/dns_listener.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

namespace skein::mesh {
namespace {

constexpr std::size_t kQueryBytesMax = 4096;
constexpr std::chrono::milliseconds kDnsPauseWithoutFiles{100};

}  // namespace

std::string with_dns_length(const std::string& message) {
  return std::string{static_cast<char>(message.size() >> 8U), static_cast<char>(message.size() & 0xffU)} + message;
}

std::optional<std::string> take_dns_message(std::string& received) {
  if (received.size() < 2) return std::nullopt;
  const std::size_t length =
      std::size_t{static_cast<unsigned char>(received[0])} << 8U | static_cast<unsigned char>(received[1]);
  if (received.size() < 2 + length) return std::nullopt;
  std::string message = received.substr(2, length);
  received.erase(0, 2 + length);
  return message;
}

Result<int> dns_datagrams_beside(int listening) {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  const int socket = ::getsockname(listening, address, &size) != 0
                         ? -1
                         : ::socket(storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (socket >= 0 && ::bind(socket, address, size) == 0) return socket;
  Refusal why{Errc::fault, std::string{"cannot receive DNS queries by UDP: "} + std::strerror(errno)};
  if (socket >= 0) ::close(socket);
  return why;
}

std::shared_ptr<DnsListener> DnsListener::start(EventLoop& loop, Options options) {
  std::shared_ptr<DnsListener> self{new DnsListener{loop, std::move(options)}};
  ::fcntl(self->options_.listening, F_SETFL, O_NONBLOCK);  // accept() must not block if the client has disconnected
  loop.watch(self->options_.datagrams, EPOLLIN, [self](std::uint32_t) { self->on_datagram(); });
  self->accept_connections();
  return self;
}

void DnsListener::accept_connections() {
  if (listens_)
    loop_.watch(options_.listening, EPOLLIN, [self = shared_from_this()](std::uint32_t) { self->on_connection(); });
}

void DnsListener::stop_listening() {
  if (!std::exchange(listens_, false)) return;
  for (const int socket : {options_.datagrams, options_.listening}) loop_.watch(socket, 0, [](std::uint32_t) {});
}

void DnsListener::close() {
  if (std::exchange(closed_, true)) return;
  listens_ = false;
  while (!connections_.empty()) drop(*connections_.begin()->second);
  for (const int socket : {options_.datagrams, options_.listening}) loop_.forget(socket);
}

void DnsListener::on_datagram() {
  std::array<char, kQueryBytesMax> buffer;
  sockaddr_storage from{};
  socklen_t length = sizeof from;
  const ssize_t size = ::recvfrom(options_.datagrams, buffer.data(), buffer.size(), MSG_DONTWAIT,
                                  reinterpret_cast<sockaddr*>(&from), &length);
  if (size <= 0) return;
  const auto send_back = [self = shared_from_this(), from, length](const std::string& reply) {
    if (self->closed_ || reply.empty()) return;
    ::sendto(self->options_.datagrams, reply.data(), reply.size(), MSG_NOSIGNAL | MSG_DONTWAIT,
             reinterpret_cast<const sockaddr*>(&from), length);
  };
  options_.answer({buffer.data(), static_cast<std::size_t>(size)}, false, send_back);
}

void DnsListener::on_connection() {
  const int socket = ::accept4(options_.listening, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (socket < 0) {
    if (errno != EMFILE && errno != ENFILE) return;
    loop_.watch(options_.listening, 0, [](std::uint32_t) {});
    loop_.after(kDnsPauseWithoutFiles, [self = shared_from_this()] { self->accept_connections(); });
    return;
  }
  const int on = 1;  // resolvers send the queries for A and AAAA together, and the second answer would wait
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  const auto last_use = [](const auto& entry) { return entry.second->last_use; };
  if (!connections_.empty() && connections_.size() >= options_.connections_max)
    drop(*std::ranges::min_element(connections_, {}, last_use)->second);
  const auto connection = std::make_shared<Connection>(Connection{socket, {}, ++uses_});
  connections_[socket] = connection;
  loop_.watch(socket, EPOLLIN, [self = shared_from_this(), connection](std::uint32_t) { self->on_stream(connection); });
  end_when_idle(connection);
}

void DnsListener::end_when_idle(const ConnectionPtr& connection) {
  loop_.after(kIdle, [self = shared_from_this(), known = std::weak_ptr{connection}, before = connection->last_use] {
    const ConnectionPtr there = known.lock();
    if (there) there->last_use == before ? self->drop(*there) : self->end_when_idle(there);
  });
}

void DnsListener::drop(Connection& connection) {
  const int socket = std::exchange(connection.socket, -1);
  if (connections_.erase(socket) > 0) loop_.forget(socket);
}

void DnsListener::on_stream(const ConnectionPtr& connection) {
  std::array<char, kQueryBytesMax> buffer;
  const ssize_t size = ::recv(connection->socket, buffer.data(), buffer.size(), 0);
  if (size < 0 && errno == EAGAIN) return;
  if (size <= 0 || connection->received.size() > 2 * kQueryBytesMax) return drop(*connection);
  connection->received.append(buffer.data(), static_cast<std::size_t>(size));
  while (connection->socket >= 0) {
    const std::optional<std::string> query = take_dns_message(connection->received);
    if (!query) return;
    connection->last_use = ++uses_;
    options_.answer(*query, true, [self = shared_from_this(), connection](const std::string& reply) {
      self->send(*connection, reply);
    });
  }
}

// A client that does not take a reply whole is disconnected.
void DnsListener::send(Connection& connection, const std::string& reply) {
  if (connection.socket < 0) return;
  if (reply.empty() || reply.size() > UINT16_MAX) return drop(connection);
  const std::string message = with_dns_length(reply);
  if (::send(connection.socket, message.data(), message.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(message.size()))
    drop(connection);
}

}  // namespace skein::mesh
