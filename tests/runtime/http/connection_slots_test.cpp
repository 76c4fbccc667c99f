// Unauthenticated clients use up nothing that users need, and each listener has its own places.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>
#include <memory>

#include "runtime/http/listener.h"
#include "runtime/http/server.h"
#include "runtime/input/unauthenticated_list.h"
#include "tests/runtime/http/raw_client.h"

namespace skein {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

TEST(UnauthenticatedList, TheOldestOfTheAddressWithMostGivesWay) {
  UnauthenticatedList list{4, 3};
  EXPECT_EQ(list.add(1, "10.0.0.1"), std::nullopt);
  for (const UnauthenticatedList::Id id : {2U, 3U, 4U}) EXPECT_EQ(list.add(id, "10.0.0.2"), std::nullopt);
  EXPECT_EQ(list.add(5, "10.0.0.2"), 2U);
  EXPECT_EQ(list.add(6, "10.0.0.3"), 3U);
  EXPECT_EQ(list.add(7, "10.0.0.4"), 4U);
  EXPECT_EQ(list.add(8, "10.0.0.5"), 1U);
  list.remove(5);
  EXPECT_EQ(list.oldest(), 6U);
}

TEST(UnauthenticatedList, AnIpv6NetworkIsOneAddress) {
  UnauthenticatedList list{10, 1};
  EXPECT_EQ(list.add(1, "2001:db8:0:1::1"), std::nullopt);
  EXPECT_EQ(list.add(2, "2001:db8:0:2::1"), std::nullopt);
  EXPECT_EQ(list.add(3, "2001:db8:0:1:ffff::2"), 1U);
  EXPECT_EQ(list.add(4, "::ffff:10.0.0.1"), std::nullopt);
  EXPECT_EQ(list.add(5, "::ffff:10.0.0.2"), std::nullopt);
}

class ConnectionSlotsTest : public ::testing::Test {
 protected:
  static Response answer(Request& request) {
    if (request.target.text == "/large") return plain_response(200, std::string(1 << 26, 'x'));
    if (request.target.text == "/login")
      if (const Result<void> in = request.on_login(); !in) return error_response(in.refusal());
    return plain_response(200, "from " + request.peer.address + "}\n");
  }
  void start() {
    server = std::make_unique<HttpServer>(options);
    const int listening = *listen_loopback("127.0.0.1", 0);
    port = *port_of(listening);
    server->accept_on(listening);
    server->accept_on(*listen_unix(directory.file("s")));
  }
  // Empty: the connection is closed.
  static std::string ask(RawClient& client, const std::string& path = "/", const std::string& fields = {}) {
    client.say("GET " + path + " HTTP/1.1\r\n" + fields + "\r\n");
    return client.hear_until("}\n");
  }
  bool all_end() const {
    for (int look = 0; look < 3000 && server->connections() > 0; ++look) ::usleep(10'000);
    return server->connections() == 0;
  }

  HttpServer::Options options{.rules = {.answer = answer, .headers = {}},
                              .connections_max = 2,
                              .unauthenticated_max = 4,
                              .unauthenticated_of_address_max = 3,
                              .unauthenticated_time = 600s};
  TestDirectory directory;
  std::unique_ptr<HttpServer> server;
  std::uint16_t port = 0;
};

TEST_F(ConnectionSlotsTest, AFullListenerLeavesTheOthersTheirPlaces) {
  start();
  RawClient first{port}, second{port}, third{port}, local{directory.file("s")};
  EXPECT_THAT(ask(first), HasSubstr("from 127.0.0.1"));
  EXPECT_THAT(ask(second), HasSubstr("200 OK"));
  EXPECT_THAT(ask(third), HasSubstr("too many connections: at most 2 at once"));
  EXPECT_THAT(ask(local), HasSubstr("200 OK"));
}

TEST_F(ConnectionSlotsTest, SilentClientsCloseOnlyEachOther) {
  start();
  RawClient user{port}, elsewhere{port, "127.0.0.2"};
  EXPECT_THAT(ask(user), HasSubstr("200 OK"));
  std::list<RawClient> silent;
  for (int i = 0; i < 50; ++i) silent.emplace_back(port);
  EXPECT_THAT(ask(silent.back()), HasSubstr("200 OK"));
  EXPECT_EQ(ask(silent.front()), "");
  EXPECT_THAT(ask(user), HasSubstr("200 OK"));
  EXPECT_THAT(ask(elsewhere), HasSubstr("too many connections"));
}

TEST_F(ConnectionSlotsTest, WhereThereIsALoginRequestsMakeNoUser) {
  options.rules.has_login = true;
  start();
  RawClient user{port};
  for (int i = 0; i < 3; ++i) EXPECT_THAT(ask(user, "/login"), HasSubstr("200 OK"));
  std::list<RawClient> unauthenticated;
  for (int i = 0; i < 10; ++i) EXPECT_THAT(ask(unauthenticated.emplace_back(port)), HasSubstr("200 OK"));
  EXPECT_EQ(ask(unauthenticated.front()), "");
  EXPECT_THAT(ask(user), HasSubstr("200 OK"));
  EXPECT_THAT(ask(unauthenticated.back(), "/login"), HasSubstr("200 OK"));
  EXPECT_THAT(ask(unauthenticated.emplace_back(port), "/login"), HasSubstr("too many connections: at most 2 at once"));
}

TEST_F(ConnectionSlotsTest, AStrangersTimeEndsHoweverItSendsOrReads) {
  options.rules.has_login = true;
  options.unauthenticated_time = 200ms;
  start();
  RawClient not_reading{port}, slow{port};
  not_reading.say("GET /large HTTP/1.1\r\n\r\n");
  int sent = 0;
  for (slow.say("GET /"); sent < 3000 && slow.say("x"); ++sent) ::usleep(10'000);
  EXPECT_LT(sent, 3000);
  EXPECT_TRUE(all_end());
}

TEST_F(ConnectionSlotsTest, AUserThatDoesNotReadKeepsNoThread) {
  options.rules.read_timeout = 100ms;
  start();
  RawClient client{port};
  client.say("GET /large HTTP/1.1\r\n\r\n");
  EXPECT_THAT(client.hear_until("\r\n"), HasSubstr("200 OK"));
  EXPECT_TRUE(all_end());
}

TEST_F(ConnectionSlotsTest, AHeadHasAtMost100Fields) {
  start();
  std::string fields;
  for (int i = 0; i < 100; ++i) fields += "A: b\r\n";
  RawClient client{port};
  EXPECT_THAT(ask(client, "/", fields), HasSubstr("200 OK"));
  EXPECT_THAT(ask(client, "/", fields + "A: b\r\n"), HasSubstr("too many header fields: the limit is 100"));
}

}  // namespace
}  // namespace skein
