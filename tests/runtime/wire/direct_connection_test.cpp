// Direct connections between managers: who may open one, and that messages keep their order and their speed.
#include "runtime/wire/direct/direct_connection.h"

#include <gtest/gtest.h>

#include <future>

#include "runtime/wire/channel.h"
#include "runtime/wire/grpc_peer_wire.h"
#include "tests/runtime/wire/loopback.h"

namespace skein {
namespace {

// The test is the sender `a`, with a stream to `b`.
struct DirectTest : testing::Test {
  void SetUp() override {
    b.start();
    stub = wire::Raft::NewStub(open_channel(b.addr(), b.id, client_tls(*a.credentials.source()()), 60'000));
    say_versions(context);
    stream = stub->Deliver(&context);
    stream->WaitForInitialMetadata();
    const auto said = context.GetServerInitialMetadata().find(kDirectKey);
    ASSERT_NE(said, context.GetServerInitialMetadata().end());
    ticket = DirectTicket::parse({said->second.data(), said->second.size()}).value_or(DirectTicket{});
    ASSERT_FALSE(ticket.key.empty());
  }
  std::shared_ptr<DirectConnection> connect(const DirectTicket& with) const {
    auto made = DirectConnection::dial(b.addr(), with);
    return made && made->shake_hands() ? made : nullptr;
  }
  wire::RaftBatch batch(std::uint64_t term, char from = 'a') const {
    wire::RaftBatch made;
    *made.add_messages() = heartbeat(object_id(from), b.id, term).head;
    return made;
  }
  static void send(DirectConnection& direct, const std::string& frame) {
    direct.add(frame);
    direct.flush();
  }
  // It has delivered a message of term 1.
  std::shared_ptr<DirectConnection> working() const {
    auto direct = connect(ticket);
    CHECK(direct != nullptr);
    send(*direct, "0");
    send(*direct, batch(1).SerializeAsString());
    EXPECT_EQ(1U, next_term());
    return direct;
  }
  std::uint64_t next_term() const {
    const auto got = b.endpoint->delivered.take();
    return got ? got->term().value() : 0;
  }
  void expect_refusal(DirectConnection& direct, const std::string& frame) const {
    send(direct, frame);
    EXPECT_FALSE(direct.receive(1));  // waits for the end
    EXPECT_TRUE(direct.is_closed());
    EXPECT_EQ(0U, b.endpoint->delivered.size());
  }

  TestSwarm swarm;
  Host a{swarm, 'a'};
  Host b{swarm, 'b'};
  std::unique_ptr<wire::Raft::Stub> stub;
  grpc::ClientContext context;
  std::unique_ptr<grpc::ClientReaderWriter<wire::RaftBatch, wire::Delivered>> stream;
  DirectTicket ticket;
};

TEST_F(DirectTest, NeedsTheNameAndTheKeyOfATicket) {
  EXPECT_FALSE(connect({DirectTicket::draw().name, ticket.key}));
  EXPECT_FALSE(connect({ticket.name, DirectTicket::draw().key}));
  ASSERT_TRUE(stream->Write(batch(1)));
  EXPECT_EQ(1U, next_term());
  EXPECT_EQ(0U, b.endpoint->hang_ups.size());
}

TEST_F(DirectTest, ATicketWorksOnce) {
  const auto first = working();
  EXPECT_FALSE(connect(ticket));
}

TEST_F(DirectTest, AServerWithACertificateAndWithoutTheKeyIsRefused) {
  EXPECT_FALSE(connect({kAnyManager, ticket.key}));
}

TEST_F(DirectTest, BatchesWaitForThoseOfTheStream) {
  const auto direct = connect(ticket);
  ASSERT_TRUE(direct);
  send(*direct, "2");
  send(*direct, batch(3).SerializeAsString());
  for (const std::uint64_t term : {1U, 2U}) {
    ASSERT_TRUE(stream->Write(batch(term)));
    EXPECT_EQ(term, next_term());
  }
  EXPECT_EQ(3U, next_term());
}

TEST_F(DirectTest, AMessageInAnotherNameEndsIt) { expect_refusal(*working(), batch(2, 'x').SerializeAsString()); }

TEST_F(DirectTest, ADamagedBatchEndsIt) { expect_refusal(*working(), "\xff\xff"); }

TEST_F(DirectTest, ARemovedManagerIsRefused) {
  const auto direct = working();
  b.remove(a.id);
  expect_refusal(*direct, batch(2).SerializeAsString());
}

TEST_F(DirectTest, ItsFailureAloneDoesNotCountAsTheEndOfThePeer) {
  working()->abort();
  ASSERT_TRUE(stream->Write(batch(2)));
  EXPECT_EQ(2U, next_term());
  EXPECT_FALSE(b.endpoint->hang_ups.take(std::chrono::milliseconds{100}));
}

TEST_F(DirectTest, ItEndsWithACancelledStream) {
  const auto direct = working();
  context.TryCancel();
  EXPECT_FALSE(direct->receive(1));
  EXPECT_EQ(a.id, b.endpoint->hang_ups.take());
}

// A link from `a` whose messages take a direct connection.
struct DirectLink : testing::Test {
  void SetUp() override {
    b.start();
    wire.set_peers({peer(b.id, b.addr())});
    for (int tries = 0; tries < 100'000 && b.endpoint->is_on_grpc_thread; ++tries) {
      wire.send({heartbeat(a.id, b.id, 1)});
      ASSERT_TRUE(b.endpoint->delivered.take());
    }
    ASSERT_FALSE(b.endpoint->is_on_grpc_thread);
  }

  TestSwarm swarm;
  Host a{swarm, 'a'}, b{swarm, 'b'};
  GrpcPeerWire wire{a.credentials.source()};
};

TEST_F(DirectLink, RecordsArriveAsProtobufWouldHaveWrittenThem) {
  raft::Message message = heartbeat(a.id, b.id, 2);
  message.head.mutable_append_request()->set_commit(5);
  for (const std::size_t size : {0U, 125U, 126U, 20'000U}) {
    auto record = std::make_shared<Record>();
    record->set_digest(std::string(size, 'd'));
    message.records.push_back(std::move(record));
    wire.send({message});
    const raft::Message got = b.endpoint->delivered.take().value_or(raft::Message{});
    EXPECT_EQ(raft::to_wire(message).SerializeAsString(), raft::to_wire(got).SerializeAsString());
  }
}

TEST_F(DirectLink, ReturnsToItsStreamWhenTheConnectionHasEnded) {
  wire.send({heartbeat(object_id('x'), b.id, 2)});
  std::optional<raft::Message> got;
  for (int tries = 0; tries < 200 && !got; ++tries) {
    wire.send({heartbeat(a.id, b.id, 3)});
    got = b.endpoint->delivered.take(std::chrono::milliseconds{100});
  }
  EXPECT_EQ(a.id, got.value_or(raft::Message{}).from());
  EXPECT_TRUE(b.endpoint->is_on_grpc_thread);
  EXPECT_EQ(0U, b.endpoint->hang_ups.size());
}

// The test holds every thread that gRPC has for callbacks, as a leader's nodes can.
TEST_F(DirectLink, MessagesOfAllSizesPassInOrderWhileGrpcIsBusy) {
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future();
  const auto held = std::make_shared<Arrivals<bool>>();
  for (int call = 0; call < 32; ++call)
    wire.forward(b.id, {}, {"root", "test"}, [released, held](const Outcome&) {
      held->add(true);
      released.wait();
    });
  ASSERT_TRUE(held->take());
  const std::vector<std::size_t> sizes{0, 16'300, 16'384, 20'000'000, 1, 3'000'000, 2};
  for (const std::size_t size : sizes) {
    raft::Message message = heartbeat(a.id, b.id, 2);
    message.head.mutable_append_request()->add_payloads()->set_data(std::string(size, 'x'));
    wire.send({message});
  }
  for (const std::size_t size : sizes) {
    const auto got = b.endpoint->delivered.take();
    ASSERT_TRUE(got);
    EXPECT_TRUE(got->head.append_request().payloads(0).data() == std::string(size, 'x')) << size;
  }
}

}  // namespace
}  // namespace skein
