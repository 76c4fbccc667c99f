// The catalog over its sockets: blocking queries wake for what they read, and DNS by UDP and TCP.
#include "runtime/catalog/catalog.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <future>
#include <thread>
#include <vector>

#include "events/base/unique_fd.h"
#include "runtime/http/listener.h"
#include "tests/runtime/catalog/made_up_catalog.h"
#include "tests/runtime/http/raw_client.h"

namespace skein::catalog {
namespace {

// One whole answer; empty: none within `wait_ms`.
std::string read_answer(const UniqueFd& socket, int wait_ms = 10'000) {
  std::string text;
  pollfd entry{socket.get(), POLLIN, 0};
  while (::poll(&entry, 1, wait_ms) == 1) {
    std::array<char, 4096> piece{};
    const ssize_t size = ::recv(socket.get(), piece.data(), piece.size(), 0);
    if (size <= 0) break;
    text.append(piece.data(), static_cast<std::size_t>(size));
    const std::size_t end = text.find("\r\n\r\n");
    const std::size_t length = text.find("Content-Length: ");
    if (end != std::string::npos && text.size() >= end + 4 + std::stoul(text.substr(length + 16))) break;
  }
  return text;
}

class CatalogTest : public testing::Test {
 protected:
  CatalogTest() {
    const Result<int> listening = listen_loopback("127.0.0.1", 0);
    port = *port_of(*listening);
    catalog.set_node("n1");
    catalog.take(std::make_shared<const CatalogChanges>(made_up_catalog()));
    catalog.serve_http(*listening);
  }
  static void ask(const UniqueFd& socket, const std::string& target) {
    const std::string request = "GET " + target + " HTTP/1.1\r\nHost: x\r\n\r\n";
    ASSERT_EQ(::send(socket.get(), request.data(), request.size(), 0), static_cast<ssize_t>(request.size()));
  }
  void notify(std::uint64_t index, const std::string& id, const std::string& service) {
    auto changes = std::make_shared<CatalogChanges>();
    changes->set_index(index);
    add_container(*changes, id, "n1", {{service}});
    catalog.take(changes);
  }
  static bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

  static Result<void> no_pages(const Request& request) {
    return request.header("Origin").empty() ? Result<void>{} : Refusal{Errc::forbidden, "no web pages"};
  }

  Catalog catalog{no_pages};
  std::uint16_t port = 0;
};

TEST_F(CatalogTest, EveryAnswerHasTheHeadersThatClientsLeanOn) {
  const UniqueFd socket = connect_by_tcp(port);
  for (const char* const target : {"/v1/catalog/services", "/v1/kv/none", "/v1/none", "/v1/catalog/nodes?index=x"}) {
    ask(socket, target);
    const std::string text = read_answer(socket);
    for (const char* const header : {"X-Consul-Index: 100\r\n", "X-Consul-KnownLeader: true", "X-Consul-LastContact: 0",
                                     "X-Consul-Default-ACL-Policy: allow"})
      EXPECT_TRUE(has(text, header)) << target << "\n" << text;
  }
}

TEST_F(CatalogTest, AWaitingReaderIsWokenByItsServiceOnly) {
  const UniqueFd web = connect_by_tcp(port);
  const UniqueFd db = connect_by_tcp(port);
  ask(web, "/v1/health/service/web?index=100&wait=60s");
  ask(db, "/v1/health/service/db?index=100&wait=60s");
  notify(200, "web9", "web");
  const std::string woken = read_answer(web);
  EXPECT_TRUE(has(woken, "X-Consul-Index: 200\r\n")) << woken;
  EXPECT_TRUE(has(woken, "alpha:web9.1:80"));
  EXPECT_EQ(read_answer(db, 100), "");
  notify(300, "db9", "db");
  EXPECT_TRUE(has(read_answer(db), "X-Consul-Index: 300\r\n"));
}

TEST_F(CatalogTest, AnOldIndexIsAnsweredAtOnceAndATimeThatPassesWithTheSame) {
  const UniqueFd socket = connect_by_tcp(port);
  ask(socket, "/v1/catalog/service/web?index=1&wait=60s");
  EXPECT_TRUE(has(read_answer(socket), "X-Consul-Index: 100\r\n"));
  ask(socket, "/v1/catalog/service/web?index=100&wait=10ms");
  EXPECT_TRUE(has(read_answer(socket), "X-Consul-Index: 100\r\n"));
  notify(200, "db9", "db");
  ask(socket, "/v1/health/service/db?index=100&wait=60s");
  EXPECT_TRUE(has(read_answer(socket), "X-Consul-Index: 200\r\n"));
  ask(socket, "/v1/catalog/service/web?index=150&wait=10ms");  // of another node, where it came to this
  EXPECT_TRUE(has(read_answer(socket), "X-Consul-Index: 150\r\n"));
  ask(socket, "/v1/catalog/service/web?index=9000&wait=10ms");  // of another cluster
  EXPECT_TRUE(has(read_answer(socket), "X-Consul-Index: 100\r\n"));
}

TEST_F(CatalogTest, TheContentHashOfAnAgentWaitsLikewise) {
  const UniqueFd socket = connect_by_tcp(port);
  ask(socket, "/v1/agent/services");
  const std::string first = read_answer(socket);
  const std::size_t at = first.find("X-Consul-ContentHash: ") + 22;
  const std::string hash = first.substr(at, first.find('\r', at) - at);
  ask(socket, "/v1/agent/services?wait=60s&hash=" + hash);
  EXPECT_EQ(read_answer(socket, 50), "");
  notify(200, "db9", "db");
  EXPECT_TRUE(has(read_answer(socket), "alpha:db9.1:80"));
}

TEST_F(CatalogTest, InAnotherClusterIndexesBeginAgainAndWhoWaitsHearsOfIt) {
  const UniqueFd socket = connect_by_tcp(port);
  ask(socket, "/v1/health/service/db?index=100&wait=60s");
  CatalogChanges other = made_up_catalog();
  other.set_index(7);
  catalog.set_node("n2");
  catalog.take(std::make_shared<const CatalogChanges>(other));
  EXPECT_TRUE(has(read_answer(socket), "X-Consul-Index: 7\r\n"));
}

TEST_F(CatalogTest, WhoMayNotReadIsToldSo) {
  const UniqueFd socket = connect_by_tcp(port);
  const std::string request = "GET /v1/catalog/services HTTP/1.1\r\nHost: x\r\nOrigin: http://evil.example\r\n\r\n";
  ASSERT_GT(::send(socket.get(), request.data(), request.size(), 0), 0);
  const std::string text = read_answer(socket);
  EXPECT_TRUE(has(text, "HTTP/1.1 403 ")) << text;
  EXPECT_FALSE(has(text, "web\""));
}

TEST_F(CatalogTest, ClientsThatLeaveAndRequestsInPiecesAreNoTrouble) {
  for (int i = 0; i < 20; ++i) ask(connect_by_tcp(port), "/v1/health/service/web?index=100&wait=60s");
  const UniqueFd socket = connect_by_tcp(port);
  for (const char* const piece :
       {"PUT /v1/agent/service/register HT", "TP/1.1\r\nContent-Length: 4\r\n\r\n", "bo", "dy"}) {
    ASSERT_GT(::send(socket.get(), piece, std::strlen(piece), 0), 0);
    ::usleep(2'000);
  }
  EXPECT_TRUE(has(read_answer(socket), "HTTP/1.1 403 "));
  notify(200, "web9", "web");
  ask(socket, "/v1/health/service/web?index=100&wait=60s");
  EXPECT_TRUE(has(read_answer(socket), "X-Consul-Index: 200\r\n"));
  const UniqueFd odd = connect_by_tcp(port);
  const std::string nonsense{"\x16\x03\x01 nonsense\r\n\r\n"};
  ASSERT_GT(::send(odd.get(), nonsense.data(), nonsense.size(), 0), 0);
  EXPECT_TRUE(has(read_answer(odd), "HTTP/1.1 400 "));
}

TEST_F(CatalogTest, PipelinedRequestsBehindAWaitAreAllAnswered) {
  constexpr int kBehind = 20'000;
  RawClient client{port};
  std::string requests = "GET /v1/catalog/services?index=100&wait=50ms HTTP/1.1\r\nHost: x\r\n\r\n";
  for (int i = 0; i < kBehind; ++i) requests += "GET /v1/status/leader HTTP/1.1\r\nHost: x\r\n\r\n";
  const std::jthread sender{[&] { client.say(requests); }};
  int answers = 0;
  while (answers <= kBehind && has(client.hear_until("\r\n\r\n"), "HTTP/1.1 200 OK")) ++answers;
  EXPECT_EQ(answers, kBehind + 1);
}

TEST_F(CatalogTest, AWaitEndsWhenItsTokenHasLapsed) {
  std::atomic<bool> lapsed{false};
  Request request;
  request.method = "GET";
  request.target = *parse_target("/v1/health/service/web?index=100&wait=600s");
  request.lapsed = [&lapsed] { return lapsed.load(); };
  auto response = std::async(std::launch::async, [&] { return catalog.answer()(request); });
  EXPECT_EQ(response.wait_for(std::chrono::milliseconds{50}), std::future_status::timeout);
  lapsed = true;
  EXPECT_EQ(response.get().status, 403);
}

TEST_F(CatalogTest, SilentDnsConnectionsGiveWay) {
  const int listening = *listen_loopback("127.0.0.1", 0);
  const std::uint16_t dns_port = *port_of(listening);
  catalog.serve_dns(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), listening);
  std::vector<UniqueFd> silent(Catalog::kDnsConnectionsMax + 10);
  for (UniqueFd& each : silent) each = connect_by_tcp(dns_port);
  using namespace std::string_view_literals;
  RawClient client{dns_port};
  client.say("\0\44ID\1\0\0\1\0\0\0\0\0\0\3web\7service\6consul\0\0\1\0\1"sv);
  EXPECT_TRUE(client.hear_until("ID").ends_with("ID"));
}

}  // namespace
}  // namespace skein::catalog
