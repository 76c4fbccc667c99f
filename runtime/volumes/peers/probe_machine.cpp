#include "runtime/volumes/peers/probe_machine.h"

#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>

#include "events/base/host_addresses.h"
#include "events/base/unique_fd.h"

namespace skein {
namespace {

// "Port unreachable" gives ECONNREFUSED, as a reset does. Only the former leaves an entry in the error queue.
bool has_icmp_error(int fd) {
  msghdr message{};
  return ::recvmsg(fd, &message, MSG_ERRQUEUE | MSG_DONTWAIT) >= 0;
}

// Binds first, so that EADDRNOTAVAIL from connect() means that the link has no address, and not that no port is free.
UniqueFd probing_socket(const addrinfo& to) {
  UniqueFd fd{::socket(to.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_TCP)};
  const int on = 1;
  const linger reset{1, 0};  // close() sends a reset, so the connection leaves no state
  sockaddr_storage any{};
  any.ss_family = static_cast<sa_family_t>(to.ai_family);
  const bool is_ready =
      fd && ::setsockopt(fd.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset) == 0 &&
      ::setsockopt(fd.get(), IPPROTO_IP, IP_RECVERR, &on, sizeof on) == 0 &&
      (to.ai_family != AF_INET6 || ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_RECVERR, &on, sizeof on) == 0) &&
      ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&any), to.ai_addrlen) == 0;
  if (!is_ready) fd.reset();
  return fd;
}

MachineAnswer answer_of_error(int error) {
  if (error == 0 || error == ECONNREFUSED || error == ECONNRESET) return MachineAnswer::answers;
  const bool is_local = error == ENOMEM || error == ENOBUFS || error == EAGAIN || error == EADDRINUSE;
  return is_local ? MachineAnswer::unknown : MachineAnswer::silent;
}

}  // namespace

MachineAnswer probe_machine(const std::string& host, std::chrono::nanoseconds timeout, int port) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) return MachineAnswer::unknown;
  const HostAddresses to{found};
  const UniqueFd fd = probing_socket(*to);
  if (!fd) return MachineAnswer::unknown;
  int error = ::connect(fd.get(), to->ai_addr, to->ai_addrlen) == 0 ? 0 : errno;
  while (error == EINPROGRESS) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd waits{fd.get(), POLLOUT, 0};
    const int ready = ::poll(&waits, 1, left.count() > 0 ? static_cast<int>(left.count()) : 0);
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) return ready == 0 ? MachineAnswer::silent : MachineAnswer::unknown;
    socklen_t size = sizeof error;
    if (::getsockopt(fd.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) return MachineAnswer::unknown;
  }
  return has_icmp_error(fd.get()) ? MachineAnswer::silent : answer_of_error(error);
}

}  // namespace skein
