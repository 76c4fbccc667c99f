#include "runtime/wire/listen_socket.h"

#include <netdb.h>
#include <netinet/in.h>
#include <spdlog/spdlog.h>
#include <sys/socket.h>

#include <cctype>
#include <cerrno>
#include <cstring>

#include "events/base/host_addresses.h"
#include "runtime/system/host_address.h"

namespace skein {
namespace {

constexpr int kWireBacklog = 1024;

// Returns the error number, or 0.
int bind_socket(const HostPort& addr, bool may_be_missing, UniqueFd& socket) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(addr.host.c_str(), addr.port.c_str(), &hints, &found) != 0) return EADDRNOTAVAIL;
  const HostAddresses at{found};
  socket.reset(::socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket) return errno;
  const int on = 1;
  const int off = 0;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (at->ai_family == AF_INET6) ::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  if (may_be_missing) ::setsockopt(socket.get(), IPPROTO_IP, IP_FREEBIND, &on, sizeof on);  // also for IPv6
  return ::bind(socket.get(), at->ai_addr, at->ai_addrlen) == 0 ? 0 : errno;
}

// As Go, and so Docker, writes it: "address already in use".
Refusal cannot_listen(const std::string& addr, int error) {
  std::string words = std::strerror(error);
  words[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(words[0])));
  return {Errc::fault, "cannot listen on " + addr + ": bind: " + words};
}

}  // namespace

// If the machine has IPv6, an IPv6 socket serves all addresses of both families.
Result<UniqueFd> open_listen_socket(const std::string& addr) {
  const HostPort parts = split_host_port(addr);
  UniqueFd socket;
  const bool has_both = parts.host == "0.0.0.0" && bind_socket({"::", parts.port}, false, socket) == 0;
  if (const int error = has_both ? 0 : bind_socket(parts, true, socket); error != 0) return cannot_listen(addr, error);
  if (::listen(socket.get(), kWireBacklog) != 0) return cannot_listen(addr, errno);
  if (!check_listen_address(addr))
    spdlog::warn("wire: this machine lacks the listen address; other nodes can connect when it is there addr={}", addr);
  return socket;
}

Result<void> check_listen_address(const std::string& addr) {
  UniqueFd socket;
  const int error = bind_socket({split_host_port(addr).host, "0"}, false, socket);
  if (error == EADDRNOTAVAIL) return cannot_listen(addr, error);
  return {};
}

}  // namespace skein
