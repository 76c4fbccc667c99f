// What unauthenticated clients can do to a manager's port: next to nothing.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>
#include <latch>
#include <thread>

#include "runtime/wire/call_slots.h"
#include "runtime/wire/channel.h"
#include "runtime/wire/client_hello.h"
#include "runtime/wire/enroll/enroll_client.h"
#include "runtime/wire/grpc_peer_wire.h"
#include "runtime/wire/grpc_session_wire.h"
#include "runtime/wire/unauthenticated_connections.h"
#include "tests/runtime/wire/loopback.h"

namespace skein {
namespace {

constexpr std::size_t kMiB = 1024 * 1024;

// Joining takes until the test says so; everything else is done at once.
struct SlowToJoin final : Enroller {
  Result<wire::TrustReply> trust() override { return wire::TrustReply{}; }
  Result<wire::JoinReply> join(const wire::JoinRequest&, const std::string&) override {
    ++under_way;
    released.wait();
    return wire::JoinReply{};
  }
  Result<wire::Certificate> renew(const PeerIdentity&, const wire::RenewRequest&) override {
    return wire::Certificate{};
  }
  Result<wire::Certificate> readmit(const wire::ReadmitRequest&) override { return wire::Certificate{}; }

  std::atomic<int> under_way{0};
  std::latch released{1};
};

class UnauthenticatedTest : public testing::Test {
 protected:
  UnauthenticatedTest() { host_.start(); }
  ~UnauthenticatedTest() override { enroller_->released.count_down(); }

  const TestSwarm swarm_;
  const std::shared_ptr<SlowToJoin> enroller_ = std::make_shared<SlowToJoin>();
  Host host_{swarm_, 'a', enroller_};
  const std::shared_ptr<const Credentials> node_ = swarm_.issue(object_id('w'), WORKER);
};

TEST_F(UnauthenticatedTest, LargeRequestsOfStrangersAreNotRead) {
  wire::JoinRequest request;
  request.set_join_token(std::string(32 * kMiB, 'x'));
  std::vector<std::thread> strangers;
  strangers.reserve(4);
  for (int i = 0; i < 4; ++i)
    strangers.emplace_back([&] {
      EnrollClient client;
      for (int tries = 0; tries < 4; ++tries) {
        const auto joined = client.join(host_.addr(), swarm_.root().cert_pem, request);
        ASSERT_FALSE(joined);
        EXPECT_NE(joined.refusal().text.find("larger than max"), std::string::npos) << joined.refusal().text;
      }
    });
  for (std::thread& stranger : strangers) stranger.join();
  EXPECT_EQ(enroller_->under_way, 0);
  EnrollClient node;
  EXPECT_TRUE(node.renew(host_.addr(), *node_, "csr"));
}

TEST_F(UnauthenticatedTest, HangingJoinsDoNotKeepNodesFromRenewing) {
  EnrollClient strangers;
  std::vector<std::thread> hanging;
  hanging.reserve(64);
  std::atomic<int> refused{0}, ended{0};
  for (int i = 0; i < 64; ++i) {
    hanging.emplace_back([&] {
      const auto joined = strangers.join(host_.addr(), swarm_.root().cert_pem, {});
      if (!joined && joined.refusal().code == Errc::exhausted) ++refused;
      ++ended;
    });
    // One at a time, because a slow machine does not finish 64 handshakes within their time limit.
    while (enroller_->under_way + ended <= i) std::this_thread::yield();
  }
  EXPECT_EQ(refused, 64 - CallSlots::kPerAddressMax);
  EXPECT_EQ(enroller_->under_way, CallSlots::kPerAddressMax);
  EnrollClient node;
  const auto renewed = node.renew(host_.addr(), *node_, "csr");
  EXPECT_TRUE(renewed) << renewed.refusal().text;
  strangers.stop();
  for (std::thread& one : hanging) one.join();
}

TEST_F(UnauthenticatedTest, ManagersMayStillSendLargeMessages) {
  Host peer_host{swarm_, 'b'};
  GrpcPeerWire wire{peer_host.credentials.source()};
  wire.set_peers({peer(host_.id, host_.addr())});
  raft::Message message = heartbeat(peer_host.id, host_.id, 1);
  message.head.mutable_append_request()->add_payloads()->set_data(std::string(20 * kMiB, 'x'));
  wire.send({std::move(message)});
  const auto arrived = host_.endpoint->delivered.take();
  ASSERT_TRUE(arrived);
  EXPECT_EQ(arrived->head.append_request().payloads(0).data().size(), 20 * kMiB);
}

// A name that only nodes use takes a certificate, or the handshake fails.
TEST_F(UnauthenticatedTest, ThosePlacesOfNodesAreClosedToThem) {
  const auto channel = open_channel(host_.addr(), kManagerForNodes, nameless_tls(swarm_.root().cert_pem));
  EXPECT_FALSE(channel->WaitForConnected(std::chrono::system_clock::now() + std::chrono::seconds{2}));
  const auto open = open_channel(host_.addr(), kAnyManager, nameless_tls(swarm_.root().cert_pem));
  EXPECT_TRUE(open->WaitForConnected(std::chrono::system_clock::now() + std::chrono::seconds{60}));
}

TEST_F(UnauthenticatedTest, ANodeThatNamesAnyManagerIsServedBesideThem) {
  const auto stub = wire::Enroll::NewStub(open_channel(host_.addr(), kAnyManager, client_tls(*node_)));
  grpc::ClientContext context;
  say_versions(context);
  wire::Certificate reply;
  EXPECT_TRUE(stub->Renew(&context, {}, &reply).ok());
}

int connect_to(const std::string& addr) {
  const std::size_t colon = addr.rfind(':');
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(static_cast<std::uint16_t>(std::stoi(addr.substr(colon + 1))));
  EXPECT_EQ(::inet_pton(AF_INET, addr.substr(0, colon).c_str(), &to.sin_addr), 1);
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  EXPECT_EQ(::connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
  return fd;
}

TEST_F(UnauthenticatedTest, ConnectionsThatSayNothingOrHalfAreOfNoConsequence) {
  std::vector<int> silent;
  for (int i = 0; i < 200; ++i) {
    silent.push_back(connect_to(host_.addr()));
    if (i % 2 == 0) {
      EXPECT_EQ(::send(silent.back(), "\x16\x03\x01", 3, MSG_NOSIGNAL), 3);
    }
  }
  EnrollClient node;
  EXPECT_TRUE(node.renew(host_.addr(), *node_, "csr"));
  for (const int fd : silent) ::close(fd);
}

// A connection that gRPC serves, on which the handshake stalls: the record has no server name, and its message no end.
int stalled_handshake(const std::string& addr) {
  constexpr std::string_view kBegin{"\x16\x03\x01\x00\x04\x01\x00\x01\x00", 9};
  const int fd = connect_to(addr);
  EXPECT_EQ(::send(fd, kBegin.data(), kBegin.size(), MSG_NOSIGNAL), static_cast<ssize_t>(kBegin.size()));
  return fd;
}

TEST_F(UnauthenticatedTest, StalledHandshakesAreBoundedAndCloseNoConnectionOfANode) {
  const auto channel = open_channel(host_.addr(), kManagerForNodes, client_tls(*node_), 10'000);
  grpc::ClientContext context;
  say_versions(context);
  wire::Certificate renewed;
  ASSERT_TRUE(wire::Enroll::NewStub(channel)->Renew(&context, {}, &renewed).ok());
  std::vector<pollfd> stalled(UnauthenticatedConnections::kOfAddressMax + 20);
  for (pollfd& each : stalled) each = {stalled_handshake(host_.addr()), POLLRDHUP, 0};
  EXPECT_TRUE(EnrollClient{}.renew(host_.addr(), *node_, "csr"));
  int closed = 0;  // the renewal has overtaken those that still wait for their handshakes
  for (int look = 0; look < 5000 && closed < 20; ++look) {
    ::poll(nullptr, 0, 1);
    closed = ::poll(stalled.data(), stalled.size(), 0);
  }
  EXPECT_GE(closed, 20);
  EXPECT_EQ(stalled.back().revents, 0);
  EXPECT_EQ(channel->GetState(false), GRPC_CHANNEL_READY);
  for (const pollfd& each : stalled) ::close(each.fd);
}

TEST(WireServer, StopsWithoutItsBlockingCallsAndIsDestroyedAfterThem) {
  const TestSwarm swarm;
  const auto enroller = std::make_shared<SlowToJoin>();
  Host host{swarm, 'a', enroller};
  host.start();
  EnrollClient client;
  std::thread joiner{[&, addr = host.addr()] { EXPECT_FALSE(client.join(addr, swarm.root().cert_pem, {})); }};
  while (enroller->under_way == 0) std::this_thread::yield();
  host.server->stop();
  joiner.join();
  auto destroyed = std::async(std::launch::async, [&] { host.server.reset(); });
  EXPECT_EQ(destroyed.wait_for(std::chrono::milliseconds{100}), std::future_status::timeout);
  enroller->released.count_down();
  destroyed.get();
}

TEST(CallSlots, OneAddressLeavesRoomForOthers) {
  const auto slots = std::make_shared<CallSlots>();
  std::vector<CallSlots::Slot> held;
  while (auto slot = slots->for_unauthenticated("192.0.2.1")) held.push_back(std::move(slot));
  EXPECT_EQ(held.size(), static_cast<std::size_t>(CallSlots::kPerAddressMax));
  EXPECT_TRUE(slots->for_unauthenticated("192.0.2.2"));
  EXPECT_TRUE(slots->for_node());
  held.pop_back();
  EXPECT_TRUE(slots->for_unauthenticated("192.0.2.1")) << "a slot that is let go of is free again";
}

// The beginning of what `openssl s_client -servername swarm-ca` sends, shortened to one cipher suite.
std::string client_hello(const std::string& name) {
  const auto counted = [](std::size_t bytes, const std::string& text) {
    std::string out;
    for (std::size_t i = bytes; i-- > 0;) out += static_cast<char>(text.size() >> (8 * i) & 0xff);
    return out + text;
  };
  const std::string entry = std::string(1, '\0') + counted(2, name);
  const std::string other = std::string("\x00\x17", 2) + counted(2, "");
  const std::string extensions = other + std::string(2, '\0') + counted(2, counted(2, entry));
  const std::string body = std::string("\x03\x03") + std::string(32, 'r') + counted(1, "") +
                           counted(2, std::string("\x13\x01")) + counted(1, std::string(1, '\0')) +
                           counted(2, extensions);
  return std::string("\x16\x03\x01") + counted(2, std::string("\x01") + counted(3, body));
}

TEST(ClientHello, NamesWhomTheClientWantsToSpeakTo) {
  const std::string whole = client_hello("swarm-ca");
  EXPECT_EQ(server_name_in(whole), "swarm-ca");
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_EQ(server_name_in(whole.substr(0, size)), std::nullopt) << size;
  EXPECT_EQ(server_name_in("GET / HTTP/1.1"), "");
}

TEST(ClientHello, NonsenseIsNoName) {
  const std::string whole = client_hello("swarm-ca");
  for (std::size_t at = 5; at < whole.size(); ++at) {
    std::string bad = whole;
    bad[at] = '\xff';
    const auto name = server_name_in(bad);
    ASSERT_TRUE(name) << "the record is whole, so nothing more is awaited; byte " << at;
    EXPECT_NE(bad.find(*name), std::string::npos) << "byte " << at;
    if (at == 5) {
      EXPECT_EQ(*name, "") << "it is no client hello";
    } else if (at >= whole.size() - std::string_view{"swarm-ca"}.size()) {
      EXPECT_NE(*name, "swarm-ca") << "byte " << at;
    }
  }
}

}  // namespace
}  // namespace skein
