// DnsListener with replies that come later, as those of a sandbox's forwarded queries do.
#include "netmesh/base/dns_listener.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>

#include "events/base/files.h"
#include "events/base/unique_fd.h"
#include "runtime/http/listener.h"
#include "runtime/system/queue.h"

namespace skein {
namespace {

using namespace std::string_literals;

TEST(DnsListener, AMessageIsTakenWhenItIsComplete) {
  const std::string message(300, 'x'), both = mesh::with_dns_length(message) + "\0\1y"s;
  EXPECT_EQ(both.substr(0, 2), "\1\54");
  for (const std::size_t size : {0U, 1U, 2U, 301U}) {
    std::string part = both.substr(0, size);
    EXPECT_FALSE(mesh::take_dns_message(part)) << size;
  }
  std::string received = both;
  EXPECT_EQ(mesh::take_dns_message(received), message);
  EXPECT_EQ(mesh::take_dns_message(received), "y");
}

TEST(DnsListener, RepliesFollowStopListeningButNotClose) {
  const int listening = *listen_loopback("127.0.0.1", 0);
  sockaddr_in address{};
  socklen_t size = sizeof address;
  ASSERT_EQ(::getsockname(listening, reinterpret_cast<sockaddr*>(&address), &size), 0);
  Queue<mesh::DnsListener::Reply> owed{2};
  std::shared_ptr<mesh::DnsListener> listener;
  mesh::EventLoop loop;
  loop.post([&] {
    const auto keep = [&](const std::string&, bool, mesh::DnsListener::Reply reply) { owed.push(std::move(reply)); };
    listener = mesh::DnsListener::start(loop, {::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), listening, 4, keep});
  });
  const UniqueFd client{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  ASSERT_EQ(::connect(client.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
  write_all(client.get(), "\0\1a\0\1b"s);
  loop.post([&, replies = std::array{owed.pop().value_or(nullptr), owed.pop().value_or(nullptr)}] {
    listener->stop_listening();
    replies[0]("A");
    listener->close();
    replies[1]("B");
  });
  EXPECT_EQ(read_all(client.get()), "\0\1A"s);
}

}  // namespace
}  // namespace skein
