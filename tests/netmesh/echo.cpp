#include "tests/netmesh/echo.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace skein::mesh {
namespace {

// Of either family.
struct Address {
  sockaddr_storage value{};
  socklen_t length = sizeof value;
  sockaddr* raw() { return reinterpret_cast<sockaddr*>(&value); }
};

Address address_of(const std::string& text, std::uint16_t port) {
  Address address;
  if (text.find(':') == std::string::npos) {
    auto& v4 = reinterpret_cast<sockaddr_in&>(address.value);
    v4.sin_family = AF_INET;
    v4.sin_port = htons(port);
    address.length = sizeof v4;
    CHECK(inet_pton(AF_INET, text.c_str(), &v4.sin_addr) == 1);
  } else {
    auto& v6 = reinterpret_cast<sockaddr_in6&>(address.value);
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(port);
    address.length = sizeof v6;
    CHECK(inet_pton(AF_INET6, text.c_str(), &v6.sin6_addr) == 1);
  }
  return address;
}

std::string text_of(Address& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::getnameinfo(address.raw(), address.length, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
  return text.data();
}

int bound_socket(PortConfig::Protocol protocol, const std::string& on, std::uint16_t port) {
  Address own = address_of(on, port);
  const int type = protocol == PortConfig::UDP ? SOCK_DGRAM : SOCK_STREAM;
  const int fd = ::socket(own.value.ss_family, type | SOCK_CLOEXEC, protocol == PortConfig::SCTP ? IPPROTO_SCTP : 0);
  CHECK(fd >= 0);
  const int yes = 1;
  // With this option, the kernel may choose the same port for two UDP sockets.
  if (port != 0) ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  CHECK(::bind(fd, own.raw(), own.length) == 0);
  return fd;
}

}  // namespace

EchoServer::EchoServer(Lab& lab, const std::string& netns_path, std::string name, std::uint16_t port,
                       PortConfig::Protocol protocol, const std::string& on)
    : name_{std::move(name)}, connects_{protocol != PortConfig::UDP} {
  lab.in(netns_path, [&] {
    socket_ = bound_socket(protocol, on, port);
    if (connects_) CHECK(::listen(socket_, 1024) == 0);
  });
  Address own;
  CHECK(::getsockname(socket_, own.raw(), &own.length) == 0);
  port_ = ntohs(reinterpret_cast<const sockaddr_in&>(own.value).sin_port);  // where IPv6 has it, too
  stop_ = ::eventfd(0, EFD_CLOEXEC);
  thread_ = std::thread{[this] { serve(); }};
}

EchoServer::~EchoServer() {
  const std::uint64_t one = 1;
  CHECK(::write(stop_, &one, sizeof one) == sizeof one);
  thread_.join();
  for (const int fd : connections_) ::close(fd);
  ::close(socket_);
  ::close(stop_);
}

void EchoServer::serve() {
  while (true) {
    std::vector<pollfd> polled{{stop_, POLLIN, 0}, {socket_, POLLIN, 0}};
    for (const int fd : connections_) polled.push_back({fd, POLLIN, 0});
    if (::poll(polled.data(), polled.size(), -1) < 0) continue;
    if (polled[0].revents != 0) return;
    if (polled[1].revents != 0) {
      if (connects_) {
        connections_.push_back(::accept(socket_, nullptr, nullptr));
      } else {
        answer(socket_);
      }
    }
    for (std::size_t i = 2; i < polled.size(); ++i) {
      if (polled[i].revents != 0) answer(polled[i].fd);
    }
  }
}

void EchoServer::answer(int fd) {
  std::array<char, 64> question{};
  Address peer;
  const ssize_t n = ::recvfrom(fd, question.data(), question.size(), 0, peer.raw(), &peer.length);
  if (connects_ && n <= 0) {
    ::close(fd);
    connections_.erase(std::find(connections_.begin(), connections_.end(), fd));
    return;
  }
  if (connects_) ::getpeername(fd, peer.raw(), &(peer.length = sizeof peer.value));
  const std::string reply = name_ + " " + text_of(peer);
  ::sendto(fd, reply.data(), reply.size(), MSG_NOSIGNAL, connects_ ? nullptr : peer.raw(), connects_ ? 0 : peer.length);
}

EchoClient::EchoClient(Lab& lab, const std::string& netns_path, const std::string& address, std::uint16_t port,
                       PortConfig::Protocol protocol, std::uint16_t own_port) {
  Address to = address_of(address, port);
  const char* any = to.value.ss_family == AF_INET6 ? "::" : "0.0.0.0";
  lab.in(netns_path, [&] { socket_ = bound_socket(protocol, any, own_port); });
  const timeval limit{2, 0};
  ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  ::setsockopt(socket_, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  if (::connect(socket_, to.raw(), to.length) != 0) error_ = errno;
}

EchoClient::~EchoClient() { ::close(socket_); }

bool EchoClient::send() {
  error_ = ::send(socket_, "?", 1, MSG_NOSIGNAL) == 1 ? 0 : errno;
  return error_ == 0;
}

std::string EchoClient::ask() {
  std::array<char, 256> answer{};
  if (!send()) return {};
  const ssize_t n = ::recv(socket_, answer.data(), answer.size(), 0);
  if (n < 0) error_ = errno;
  return n > 0 ? std::string{answer.data(), static_cast<std::size_t>(n)} : std::string{};
}

std::string ask_once(Lab& lab, const std::string& netns_path, const std::string& address, std::uint16_t port,
                     PortConfig::Protocol protocol) {
  EchoClient client{lab, netns_path, address, port, protocol};
  return client.error() == 0 ? client.ask() : std::string{};
}

}  // namespace skein::mesh
