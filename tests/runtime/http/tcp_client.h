// Connects to a port of the loopback, from one of its addresses.
#pragma once
#include <arpa/inet.h>
#include <sys/socket.h>

#include <cstdint>

#include "events/base/check.h"
#include "events/base/unique_fd.h"

namespace skein {

// Reading and writing fail after 30 s without progress, so that a test ends.
inline UniqueFd connect_by_tcp(std::uint16_t port, const char* from = "127.0.0.1") {
  UniqueFd socket{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const timeval patience{30, 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(socket.get(), SOL_SOCKET, option, &patience, sizeof patience);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  ::inet_pton(AF_INET, from, &address.sin_addr);
  CHECK(::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  CHECK(::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  return socket;
}

}  // namespace skein
