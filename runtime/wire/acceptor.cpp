#include "runtime/wire/acceptor.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <chrono>
#include <optional>
#include <utility>

#include "runtime/wire/client_hello.h"
#include "runtime/wire/listen_socket.h"

namespace skein {
namespace {

constexpr int kSilentSeconds = 5;
constexpr std::size_t kWaitingMax = 512;
constexpr std::size_t kWaitingPerAddressMax = 32;

int acceptor_port_of(int fd) {
  sockaddr_storage bound{};
  socklen_t size = sizeof bound;
  ::getsockname(fd, reinterpret_cast<sockaddr*>(&bound), &size);
  return ntohs(bound.ss_family == AF_INET6 ? reinterpret_cast<const sockaddr_in6&>(bound).sin6_port
                                           : reinterpret_cast<const sockaddr_in&>(bound).sin_port);
}

}  // namespace

Result<std::unique_ptr<Acceptor>> Acceptor::listen(const std::string& addr, Take take) {
  Result<UniqueFd> socket = open_listen_socket(addr);
  if (!socket) return socket.refusal();
  ::setsockopt(socket->get(), IPPROTO_TCP, TCP_DEFER_ACCEPT, &kSilentSeconds, sizeof kSilentSeconds);
  const int port = acceptor_port_of(socket->get());
  const auto sort = [take = std::move(take)](std::string_view first) -> PeekingListener::Take {
    std::optional<std::string> name = server_name_in(first);
    if (!name) return nullptr;
    return [&take, name = *std::move(name)](UniqueFd client) {
      ::fcntl(client.get(), F_SETFL, O_NONBLOCK);
      take(client.release(), name);
    };
  };
  auto listener = PeekingListener::start(*std::move(socket), {.name = addr,
                                                              .sort = sort,
                                                              .patience = std::chrono::seconds{kSilentSeconds},
                                                              .waiting_max = kWaitingMax,
                                                              .waiting_per_address_max = kWaitingPerAddressMax});
  if (!listener) return Refusal{Errc::fault, "cannot listen on " + addr + ": " + listener.refusal().text};
  return std::unique_ptr<Acceptor>{new Acceptor{*std::move(listener), port}};
}

}  // namespace skein
