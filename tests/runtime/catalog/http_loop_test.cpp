// The limits of the catalog's HTTP server: connections, memory and time.
#include "runtime/catalog/http_loop.h"

#include <gtest/gtest.h>

#include <atomic>
#include <list>

#include "runtime/catalog/request_reader.h"
#include "runtime/http/listener.h"
#include "tests/runtime/http/raw_client.h"

namespace skein::catalog {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kLargeAnswer = std::size_t{1} << 25;  // more than the kernel takes

// /wait is never answered, /large with kLargeAnswer bytes, and everything else with "done".
class HttpLoopTest : public ::testing::Test {
 protected:
  void start(const HttpLoopLimits& limits) {
    const auto on_request = [this](HttpLoop::ClientId client, const Request& request) {
      ++requests;
      const std::string& path = request.target.text;
      if (path.starts_with("/wait")) return;
      server->answer(client, plain_response(200, std::string(path == "/large" ? kLargeAnswer : 0, 'x') + "done"));
    };
    server = std::make_unique<HttpLoop>(
        loop, on_request, [](HttpLoop::ClientId) {}, limits);
    const int listening = *listen_loopback("127.0.0.1", 0);
    port = *port_of(listening);
    server->accept_on(listening);
  }
  static std::string get(const std::string& path) { return "GET " + path + " HTTP/1.1\r\n\r\n"; }
  static bool is_served(RawClient& client) {
    return client.say(get("/")) && client.hear_until("done").ends_with("done");
  }
  void send_and_await(RawClient& client, const std::string& bytes) const {
    const int before = requests;
    client.say(bytes);
    for (int look = 0; look < 30'000 && requests == before; ++look) ::usleep(1000);
  }

  std::atomic<int> requests{0};
  std::uint16_t port = 0;
  std::unique_ptr<HttpLoop> server;
  mesh::EventLoop loop;  // last: its thread uses all of the above
};

TEST_F(HttpLoopTest, NoRequestIsReadWhileAnAnswerIsNotSent) {
  start({});
  RawClient not_reading{port}, other{port};
  send_and_await(not_reading, get("/large") + get("/large") + get("/large"));
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(is_served(other));
  EXPECT_EQ(requests, 11);
}

TEST_F(HttpLoopTest, SilentConnectionsGiveWayAndWaitingOnesDoNot) {
  start({.connections = 3});
  RawClient waiting{port};
  send_and_await(waiting, get("/wait"));
  std::list<RawClient> silent;
  for (int i = 0; i < 20; ++i) silent.emplace_back(port);
  EXPECT_TRUE(is_served(silent.back()));
  EXPECT_FALSE(is_served(silent.front()));
  for (int i = 0; i < 2; ++i) send_and_await(silent.emplace_back(port), get("/wait"));
  EXPECT_TRUE(RawClient{port}.hear_all().ends_with("too many connections: at most 3 at once"));
}

TEST_F(HttpLoopTest, TheOldestLargeRequestsGiveWayWhenMemoryIsFull) {
  start({.connections = 100, .bytes = 500'000});
  RawClient small{port};
  EXPECT_TRUE(is_served(small));
  std::list<RawClient> large;
  for (int i = 0; i < 10; ++i) send_and_await(large.emplace_back(port), get("/wait?" + std::string(60'000, 'x')));
  EXPECT_TRUE(large.front().hear_all().ends_with("all requests together are too large: the limit is 500000 bytes"));
  EXPECT_TRUE(is_served(small));
}

TEST_F(HttpLoopTest, UnreadAnswersGiveWayWhenMemoryIsFullButOneMayExceedIt) {
  start({.bytes = kLargeAnswer / 2});
  RawClient first{port}, second{port};
  send_and_await(first, get("/large"));
  send_and_await(second, "GET /large HTTP/1.0\r\n\r\n");
  EXPECT_GT(second.hear_all().size(), kLargeAnswer);
  EXPECT_LT(first.hear_all().size(), kLargeAnswer);
}

TEST_F(HttpLoopTest, SlowClientsAreClosedBeforeIdleOnes) {
  start({.request_time = 500ms, .idle_time = 600s});
  RawClient idle{port};
  EXPECT_TRUE(is_served(idle));
  RawClient not_reading{port};
  send_and_await(not_reading, get("/large"));
  for (int round = 0; round < 2; ++round) {  // twice the time: the kernel takes a part of the answer later
    RawClient slow{port};
    int sent = 0;
    for (slow.say("GET /"); sent < 3000 && slow.say("x"); ++sent) ::usleep(10'000);
    EXPECT_LT(sent, 3000);
  }
  EXPECT_LT(not_reading.hear_all().size(), kLargeAnswer);
  EXPECT_TRUE(is_served(idle));
}

TEST_F(HttpLoopTest, IdleClientsAreClosed) {
  start({.request_time = 500ms, .idle_time = 1ms});
  RawClient idle{port};
  EXPECT_TRUE(is_served(idle));
  idle.hear_all();
  EXPECT_FALSE(is_served(idle));
}

TEST(RequestReader, FindsTheSameRequestsInPiecesOfAnySize) {
  const std::string bytes = "PUT /a HTTP/1.1\r\nContent-Length: 9000\r\n\r\n" + std::string(9000, 'x') +
                            "PUT /b HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2328\r\n" + std::string(9000, 'x') +
                            "\r\n0\r\nA: b\r\n\r\nGET /c HTTP/1.1\r\n\r\n";
  for (const std::size_t piece : {1U, 3U, 100U, 5000U, 100'000U}) {
    RequestReader reader;
    std::string found;
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
      reader.add(bytes.substr(at, piece));
      for (auto next = reader.next(); next.found != RequestReader::Found::nothing; next = reader.next())
        found += next.request.target.text + next.why;
    }
    EXPECT_EQ(found, "/a/b/c") << piece;
    EXPECT_TRUE(reader.is_between_requests());
  }
}

TEST(RequestReader, InvitesABodyOnlyIfItIsWithinTheLimit) {
  RequestReader fits, too_large;
  fits.add("PUT /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1048576\r\n\r\n");
  EXPECT_EQ(fits.next().found, RequestReader::Found::wish_to_continue);
  too_large.add("PUT /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1048577\r\n\r\n");
  EXPECT_EQ(too_large.next().status, 413);
}

}  // namespace
}  // namespace skein::catalog
