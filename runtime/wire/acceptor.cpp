#include "runtime/wire/acceptor.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cctype>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>
#include <utility>

#include "events/base/host_addresses.h"
#include "runtime/wire/client_hello.h"

namespace skein {
namespace {

constexpr int kBacklog = 1024;
constexpr int kSilentSeconds = 5;
constexpr std::size_t kWaitingMax = 512;
constexpr std::size_t kWaitingPerAddressMax = 32;

HostAddresses look_up(const std::string& host, const std::string& port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), port.c_str(), &hints, &found) != 0) return nullptr;
  return HostAddresses{found};
}

// -> descriptor, or the error number below zero
int open_socket(const addrinfo& at) {
  const int fd = ::socket(at.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return -errno;
  const int on = 1;
  const int off = 0;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (at.ai_family == AF_INET6) ::setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  ::setsockopt(fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &kSilentSeconds, sizeof kSilentSeconds);
  if (::bind(fd, at.ai_addr, at.ai_addrlen) == 0 && ::listen(fd, kBacklog) == 0) return fd;
  const int error = errno;
  ::close(fd);
  return -error;
}

// If the machine has IPv6, an IPv6 socket serves all addresses of both families.
int open_listening(const std::string& addr) {
  const std::size_t colon = addr.rfind(':');
  std::string host = addr.substr(0, colon);
  const std::string port = colon == std::string::npos ? "" : addr.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  int fd = -EADDRNOTAVAIL;
  if (host == "0.0.0.0")
    if (const HostAddresses both = look_up("::", port)) fd = open_socket(*both);
  if (const HostAddresses found = fd < 0 ? look_up(host, port) : nullptr) fd = open_socket(*found);
  return fd;
}

// As Go, and so Docker, writes it: "address already in use".
std::string error_words(int error) {
  std::string words = std::strerror(error);
  words[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(words[0])));
  return words;
}

int port_of(int fd) {
  sockaddr_storage bound{};
  socklen_t size = sizeof bound;
  ::getsockname(fd, reinterpret_cast<sockaddr*>(&bound), &size);
  return ntohs(bound.ss_family == AF_INET6 ? reinterpret_cast<const sockaddr_in6&>(bound).sin6_port
                                           : reinterpret_cast<const sockaddr_in&>(bound).sin_port);
}

}  // namespace

Result<std::unique_ptr<Acceptor>> Acceptor::listen(const std::string& addr, Take take) {
  const int fd = open_listening(addr);
  if (fd < 0) return Refusal{Errc::fault, "cannot listen on " + addr + ": bind: " + error_words(-fd)};
  const int port = port_of(fd);
  const auto sort = [take = std::move(take)](std::string_view first) -> PeekingListener::Take {
    std::optional<std::string> name = server_name_in(first);
    if (!name) return nullptr;
    return [&take, name = *std::move(name)](UniqueFd client) {
      ::fcntl(client.get(), F_SETFL, O_NONBLOCK);
      take(client.release(), name);
    };
  };
  auto listener = PeekingListener::start(UniqueFd{fd}, {.name = addr,
                                                        .sort = sort,
                                                        .patience = std::chrono::seconds{kSilentSeconds},
                                                        .waiting_max = kWaitingMax,
                                                        .waiting_per_address_max = kWaitingPerAddressMax});
  if (!listener) return Refusal{Errc::fault, "cannot listen on " + addr + ": " + listener.refusal().text};
  return std::unique_ptr<Acceptor>{new Acceptor{*std::move(listener), port}};
}

}  // namespace skein
