// A question that follows a change gets the new answer, however soon it comes.
#include "netmesh/dns/dns_server.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>

namespace skein::mesh {
namespace {

class DnsServerTest : public testing::Test {
 protected:
  static constexpr int kChanges = 2000;

  void SetUp() override {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int datagrams = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const timeval patience{.tv_sec = 30, .tv_usec = 0};
    ASSERT_TRUE(::bind(listener, generic, size) == 0 && ::listen(listener, 1) == 0);
    ASSERT_TRUE(::bind(datagrams, generic, size) == 0 && ::getsockname(datagrams, generic, &size) == 0);
    ASSERT_EQ(::connect(client_.get(), generic, size), 0);
    ASSERT_EQ(::setsockopt(client_.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
    server.attend("task", asker_on("0"), datagrams, listener);
  }

  static DnsAsker asker_on(const std::string& network) {
    return {.networks = {network}, .nameservers = {}, .outside = false};
  }
  // On network "0", "web" has an address that ends with `last`; on network "1", the next one.
  static std::shared_ptr<const DnsNames> names_with(int last) {
    ProxyNames message;
    for (const int network : {0, 1}) {
      ProxyZone& zone = *message.add_zones();
      zone.set_network_id(std::to_string(network));
      zone.add_names()->set_name("web");
      zone.mutable_names(0)->add_addresses(0x0A000000U + static_cast<std::uint32_t>(last + network));
    }
    return std::make_shared<const DnsNames>(message, DnsNames{});
  }
  int last_byte_of_answer() {
    constexpr std::array<char, 21> kQuery{0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 3, 'w', 'e', 'b', 0, 0, 1, 0, 1};
    std::array<unsigned char, 512> answer{};
    if (::send(client_.get(), kQuery.data(), kQuery.size(), 0) < 0) return -1;
    const ssize_t size = ::recv(client_.get(), answer.data(), answer.size(), 0);
    return size > 0 ? answer.at(static_cast<std::size_t>(size - 1)) : -1;
  }

  DnsServer server{"/dev/null"};

 private:
  const UniqueFd client_{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
};

TEST_F(DnsServerTest, AnswersWithNewNamesAtOnce) {
  for (int change = 0; change < kChanges; ++change) {
    server.know(names_with(change % 200));
    ASSERT_EQ(last_byte_of_answer(), change % 200) << change;
  }
}

TEST_F(DnsServerTest, AnswersForTheNewNetworksOfATaskAtOnce) {
  server.know(names_with(7));
  for (int change = 0; change < kChanges; ++change) {
    server.change("task", asker_on(std::to_string(change % 2)));
    ASSERT_EQ(last_byte_of_answer(), 7 + change % 2) << change;
  }
}

}  // namespace
}  // namespace skein::mesh
