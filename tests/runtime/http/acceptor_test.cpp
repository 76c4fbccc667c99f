// The options of accepted sockets.
#include "runtime/http/acceptor.h"

#include <gtest/gtest.h>
#include <netinet/tcp.h>

#include <future>

#include "runtime/http/listener.h"
#include "tests/runtime/http/tcp_client.h"

namespace skein {
namespace {

TEST(HttpAcceptor, ChunksDoNotWaitForAcknowledgements) {
  std::promise<int> accepted;
  std::future<int> result = accepted.get_future();
  mesh::EventLoop loop;
  const int listening = *listen_loopback("127.0.0.1", 0);
  const UniqueFd client = connect_by_tcp(*port_of(listening));
  loop.post([&] { HttpAcceptor::start(loop, listening, [&](int socket) { accepted.set_value(socket); }); });
  ASSERT_EQ(result.wait_for(std::chrono::seconds{60}), std::future_status::ready);
  const UniqueFd server{result.get()};
  int is_on = 0;
  socklen_t size = sizeof is_on;
  ASSERT_EQ(::getsockopt(server.get(), IPPROTO_TCP, TCP_NODELAY, &is_on, &size), 0);
  EXPECT_NE(is_on, 0);
}

}  // namespace
}  // namespace skein
