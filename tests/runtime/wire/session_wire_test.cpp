// Sessions of agents with a manager elsewhere, over real connections.
#include "runtime/wire/grpc_session_wire.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <future>

#include "actors/plan/network/encoded_changes.h"
#include "events/base/rng.h"
#include "events/base/unique_fd.h"
#include "events/proto/wire.grpc.pb.h"
#include "runtime/wire/acceptor.h"
#include "runtime/wire/channel.h"
#include "tests/runtime/wire/loopback.h"

namespace skein {
namespace {

std::shared_ptr<const wire::FromAgent> hello(const std::string& addr) {
  auto out = std::make_shared<wire::FromAgent>();
  out->set_wall_ns(1);
  out->mutable_hello()->set_addr(addr);
  return out;
}
std::shared_ptr<const wire::ToAgent> welcome(std::uint64_t term) {
  auto out = std::make_shared<wire::ToAgent>();
  out->mutable_welcome()->set_term(term);
  return out;
}

struct SessionWireTest : testing::Test {
  SessionWireTest() { host.start(); }
  void open() {
    said = wire->dial(host.addr(), told);
    said->put(hello("first"));
    auto attended = host.endpoint->sessions.take();
    ASSERT_TRUE(attended);
    session = *std::move(attended);
  }

  TestSwarm swarm;
  Host host{swarm, 'a'};
  Holder worker{swarm.issue(object_id('w'), WORKER)};
  std::unique_ptr<GrpcSessionWire> wire = std::make_unique<GrpcSessionWire>(worker.source());
  std::shared_ptr<NotingSink<wire::ToAgent>> told = std::make_shared<NotingSink<wire::ToAgent>>();
  FromAgentSink said;
  Attended session;
};

TEST_F(SessionWireTest, WhatOneSidePutsInComesOutOfTheOthersInOrder) {
  open();
  EXPECT_EQ(object_id('w'), session.node_id);
  for (int i = 0; i < 300; ++i) {
    said->put(hello(std::to_string(i)));
    session.answers->put(welcome(static_cast<std::uint64_t>(i)));
  }
  ASSERT_TRUE(session.said->messages.take());  // "first"
  for (int i = 0; i < 300; ++i) {
    const auto from = session.said->messages.take();
    const auto to = told->messages.take();
    ASSERT_TRUE(from && to);
    EXPECT_EQ(std::to_string(i), (*from)->hello().addr());
    EXPECT_EQ(static_cast<std::uint64_t>(i), (*to)->welcome().term());
  }
}

TEST_F(SessionWireTest, MessagesOfAnySizeThatArePutTogetherArriveWithoutALaterOne) {
  open();
  SeededRng rng{5};
  for (int round = 0; round < 60; ++round) {
    std::vector<Outgoing<wire::ToAgent>> messages(rng.below(6));
    for (auto& each : messages) {
      auto news = std::make_shared<wire::ToAgent>();
      news->mutable_news()->set_warning(std::string(rng.below(std::uint64_t{1} << rng.below(20)), 'w'));
      each.message = std::move(news);
    }
    session.answers->put_all(messages);
    for (const auto& each : messages) {
      const auto got = told->messages.take();
      ASSERT_TRUE(got) << round;
      EXPECT_EQ((*got)->news().warning().size(), each.message->news().warning().size());
    }
  }
}

TEST_F(SessionWireTest, EncodedChangesArriveAsLibprotobufWritesThemAndAreReleased) {
  open();
  SeededRng rng{6};
  for (std::uint64_t round = 0; round < 40; ++round) {
    std::vector<ByteChain> parts(1 + rng.below(3));
    std::vector<wire::ToAgent> expected(parts.size());
    std::vector<std::weak_ptr<const std::string>> blocks;
    for (std::size_t at = 0; at < parts.size(); ++at) {
      NetworkChanges& changes = *expected[at].mutable_networks();
      if (rng.below(5) != 0) changes.add_tasks()->set_name(std::string(rng.below(1U << rng.below(21)), 'n'));
      const SharedBytes all = SharedBytes::of(changes.SerializeAsString());
      blocks.push_back(all.block);
      for (std::string_view rest = all.bytes; !rest.empty(); rest.remove_prefix(parts[at].back().bytes.size()))
        parts[at].push_back({all.block, rest.substr(0, 1 + rng.below(1U << rng.below(17)))});
      changes.set_index(round);
      changes.set_complete(round % 2 == 1 && at == 0);
      changes.set_more(at + 1 < parts.size());
    }
    session.answers->put_all(plan::network_messages(std::move(parts), round % 2 == 1, round));
    for (const wire::ToAgent& each : expected) {
      const auto got = told->messages.take();
      ASSERT_TRUE(got) << round;
      EXPECT_EQ((*got)->SerializeAsString(), each.SerializeAsString()) << round;
    }
    for (int later = 0; later < 2; ++later) {  // the second is written when the first has left gRPC
      session.answers->put(welcome(round));
      ASSERT_TRUE(told->messages.take());
    }
    for (const auto& block : blocks) EXPECT_TRUE(block.expired()) << round;
  }
}

TEST_F(SessionWireTest, AManagerThatDoesNotLeadSaysItsNewsAndWhyItEnds) {
  open();
  auto news = std::make_shared<wire::ToAgent>();
  news->mutable_news()->set_leader_id("b");
  session.answers->put(news);
  session.answers->end({Errc::failed_precondition, "not the leader"});
  const auto got = told->messages.take();
  ASSERT_TRUE(got);
  EXPECT_EQ("b", (*got)->news().leader_id());
  const auto why = told->ends.take();
  ASSERT_TRUE(why);
  EXPECT_EQ(Errc::failed_precondition, why->code);
  EXPECT_EQ("not the leader", why->text);
  EXPECT_EQ(0U, session.said->ends.size());  // it knows
}

TEST_F(SessionWireTest, WhenTheAgentEndsTheManagerStillHearsItsLastReport) {
  open();
  said->put(hello("last"));
  said->end({Errc::unavailable, "leaving"});
  ASSERT_TRUE(session.said->messages.take());
  const auto last = session.said->messages.take();
  ASSERT_TRUE(last);
  EXPECT_EQ("last", (*last)->hello().addr());
  EXPECT_TRUE(session.said->ends.take());
  wire.reset();
  EXPECT_EQ(0U, told->ends.size());
}

TEST_F(SessionWireTest, BothSidesLearnOnceWhenTheManagerStops) {
  open();
  host.server->stop();
  EXPECT_TRUE(session.said->ends.take());
  const auto why = told->ends.take();
  ASSERT_TRUE(why);
  EXPECT_EQ(Errc::unavailable, why->code);
  said->put(hello("nobody hears"));
  session.answers->put(welcome(1));
  said->end({});
  wire.reset();
  EXPECT_EQ(0U, told->ends.size() + session.said->ends.size());
}

TEST_F(SessionWireTest, AnAgentThatGoesWithoutAWordIsMissed) {
  open();
  wire.reset();
  EXPECT_TRUE(session.said->ends.take());
  EXPECT_EQ(0U, told->ends.size());
}

TEST_F(SessionWireTest, ACancelledAttemptDoesNotWaitForABusyManager) {
  std::promise<int> accepted;
  const auto busy = Acceptor::listen(loopback() + ":0", [&](int fd, const std::string&) { accepted.set_value(fd); });
  ASSERT_TRUE(busy);
  said = wire->dial(loopback() + ":" + std::to_string((*busy)->port()), told);
  said->put(hello("first"));
  std::future<int> arrival = accepted.get_future();
  ASSERT_EQ(arrival.wait_for(std::chrono::seconds{9}), std::future_status::ready);
  const UniqueFd connection{arrival.get()};
  (*busy)->stop();
  said->cancel({Errc::unavailable, "no answer"});
  pollfd watched{connection.get(), POLLRDHUP, 0};
  EXPECT_EQ(::poll(&watched, 1, 8000), 1) << "the handshake itself has ten seconds";
  wire.reset();
  EXPECT_EQ(0U, told->ends.size());
}

TEST_F(SessionWireTest, NobodyThereIsUnavailable) {
  wire->dial(loopback() + ":1", told);
  const auto why = told->ends.take();
  ASSERT_TRUE(why);
  EXPECT_EQ(Errc::unavailable, why->code);
  EXPECT_NE(std::string::npos, why->text.find("cannot be reached")) << why->text;
}

TEST_F(SessionWireTest, ARemovedNodeIsToldSoAtItsNextWord) {
  open();
  host.remove(object_id('w'));
  said->put(hello("again"));
  const auto why = told->ends.take();
  ASSERT_TRUE(why);
  EXPECT_EQ(Errc::removed, why->code);
  EXPECT_TRUE(session.said->ends.take());
  wire->dial(host.addr(), told);
  const auto later = told->ends.take();
  ASSERT_TRUE(later);
  EXPECT_EQ(Errc::removed, later->code);
}

TEST_F(SessionWireTest, ASessionOutlivesARenewalAndEndsWhenItsCertificateExpires) {
  open();
  worker.set(swarm.issue(object_id('w'), WORKER, std::chrono::hours{3}));
  host.credentials.set(swarm.issue(host.id, MANAGER));
  said->put(hello("still here"));
  ASSERT_TRUE(session.said->messages.take());
  ASSERT_TRUE(session.said->messages.take());
  host.clock.ahead_ns = std::chrono::nanoseconds{std::chrono::hours{2}}.count();
  said->put(hello("too late"));
  const auto why = told->ends.take();
  ASSERT_TRUE(why);
  EXPECT_EQ(Errc::unauthenticated, why->code);
  open();  // with the new certificate
}

TEST_F(SessionWireTest, OnlyAManagerMayOpenOneForAnotherNode) {
  said = wire->dial_for(object_id('x'), host.addr(), told);
  const auto why = told->ends.take();
  ASSERT_TRUE(why);
  EXPECT_EQ(why->text, "only managers may do this, and the caller is a worker");
  Holder manager{swarm.issue(object_id('m'), MANAGER)};
  GrpcSessionWire between{manager.source()};
  const FromAgentSink passed_on = between.dial_for(object_id('x'), host.addr(), told);
  const auto attended = host.endpoint->sessions.take();
  ASSERT_TRUE(attended);
  EXPECT_EQ(attended->node_id, object_id('x'));
}

TEST_F(SessionWireTest, AnAgentThatDoesNotReadIsLeft) {
  auto large = std::make_shared<wire::ToAgent>();
  large->mutable_news()->set_root_ca_cert_pem(std::string(20 * 1024 * 1024, 'x'));
  const auto encoded = std::make_shared<const ByteChain>(ByteChain{SharedBytes::of(large->SerializeAsString())});
  for (const Outgoing<wire::ToAgent>& outgoing : {Outgoing<wire::ToAgent>{large}, {welcome(1), encoded}}) {
    const auto stub = wire::Session::NewStub(open_channel(host.addr(), host.id, client_tls(*worker.source()())));
    grpc::ClientContext context;
    say_versions(context);
    const auto silent = stub->Attend(&context);
    const auto attended = host.endpoint->sessions.take();
    ASSERT_TRUE(attended);
    for (int i = 0; i < 10; ++i) attended->answers->put_all({outgoing});
    const auto why = attended->said->ends.take();
    ASSERT_TRUE(why);
    EXPECT_EQ(Errc::exhausted, why->code);
    context.TryCancel();  // gRPC gives no status while there is something to read
    EXPECT_FALSE(silent->Finish().ok());
  }
}

}  // namespace
}  // namespace skein
