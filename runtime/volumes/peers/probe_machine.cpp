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

struct MachineQuestion {
  UniqueFd fd;
  int error = ENOMEM;  // of connect()

  MachineAnswer answer() const {
    return fd && has_icmp_error(fd.get()) ? MachineAnswer::silent : answer_of_error(error);
  }
};

MachineQuestion ask_machine(const std::string& host, int port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) return {};
  const HostAddresses to{found};
  MachineQuestion question{probing_socket(*to)};
  if (question.fd) question.error = ::connect(question.fd.get(), to->ai_addr, to->ai_addrlen) == 0 ? 0 : errno;
  return question;
}

}  // namespace

MachineAnswer probe_machine(const std::vector<std::string>& hosts, std::chrono::nanoseconds timeout, int port) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::vector<MachineQuestion> open;
  open.reserve(hosts.size());
  for (const std::string& host : hosts) open.push_back(ask_machine(host, port));
  MachineAnswer so_far = MachineAnswer::silent;
  while (true) {
    std::vector<pollfd> waits;
    for (const MachineQuestion& one : open) {
      const MachineAnswer answer = one.error == EINPROGRESS ? MachineAnswer::silent : one.answer();
      if (answer == MachineAnswer::answers) return answer;
      if (answer == MachineAnswer::unknown) so_far = answer;
      if (one.error == EINPROGRESS) waits.push_back({one.fd.get(), POLLOUT, 0});
    }
    std::erase_if(open, [](const MachineQuestion& one) { return one.error != EINPROGRESS; });
    if (open.empty()) return so_far;
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    const int ready = ::poll(waits.data(), waits.size(), left.count() > 0 ? static_cast<int>(left.count()) : 0);
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) return ready == 0 ? so_far : MachineAnswer::unknown;
    for (std::size_t i = 0; i < open.size(); ++i)
      if (socklen_t size = sizeof(int);
          waits[i].revents != 0 && ::getsockopt(waits[i].fd, SOL_SOCKET, SO_ERROR, &open[i].error, &size) != 0)
        return MachineAnswer::unknown;
  }
}

}  // namespace skein
