#include "runtime/containers/processes/port_connection.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/socket.h>

#include <cerrno>
#include <system_error>

#include "runtime/system/work_pool.h"

namespace skein {
namespace {

// Empty: errno says why.
template <class SocketAddress>
UniqueFd connect_to_loopback(int family, const SocketAddress& address) {
  UniqueFd socket{::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const timeval limit{5, 0};
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return {};
  ::fcntl(socket.get(), F_SETFL, O_NONBLOCK);
  return socket;
}

}  // namespace

Result<UniqueFd> connect_in_container(pid_t process, std::uint16_t port) {
  const UniqueFd netns{::open(fmt::format("/proc/{}/ns/net", process).c_str(), O_RDONLY | O_CLOEXEC)};
  return on_scratch_thread([&]() -> Result<UniqueFd> {
    if (!netns || ::setns(netns.get(), CLONE_NEWNET) != 0) return Refusal{Errc::conflict, "the container has ended"};
    const sockaddr_in four{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    if (UniqueFd socket = connect_to_loopback(AF_INET, four)) return socket;
    const std::error_code error{errno == EINPROGRESS ? ETIMEDOUT : errno, std::generic_category()};
    const sockaddr_in6 six{AF_INET6, htons(port), 0, in6addr_loopback, 0};
    if (UniqueFd socket = connect_to_loopback(AF_INET6, six)) return socket;
    return Refusal{Errc::conflict,
                   fmt::format("cannot connect to port {} of the container's loopback: {}", port, error.message())};
  });
}

}  // namespace skein
