// Whose certificate counts for what: the log's word against the certificate's.
#include "runtime/wire/revocations.h"

#include <gtest/gtest.h>

#include <memory>

#include "events/base/epoch.h"
#include "runtime/identity/root_ca.h"
#include "runtime/wire/grpc_peer_wire.h"
#include "runtime/wire/grpc_session_wire.h"
#include "tests/runtime/wire/loopback.h"

namespace skein {
namespace {

const std::string kId = object_id('n');

class RevocationsTest : public testing::Test {
 protected:
  static PeerIdentity shows(NodeRole role, std::uint64_t index, Term term = Term{2}) {
    PeerIdentity caller;
    caller.node_id = kId;
    caller.role = role;
    caller.issued = {term, LogIndex{index}};
    return caller;
  }
  void fold(std::uint64_t revision, NodeRole wish, NodeRole role) {
    auto node = std::make_shared<Node>();
    node->set_id(kId);
    node->set_revision(revision);
    node->set_updated_at_ns(static_cast<std::int64_t>(revision) * kBackdatedNs);
    node->mutable_spec()->set_role(wish);
    node->set_role(role);
    revocations_.follow({Aggregate::node, kId, false, NodePtr{std::move(node)}});
  }
  CallerKind kind(const PeerIdentity& caller) const { return revocations_.kind_of(caller, own_, Certificates::newest); }

  Revocations revocations_;
  IssuedAt own_{Term{2}, LogIndex{5}};
};

TEST_F(RevocationsTest, ADemotedManagerIsAWorkerWhateverItsCertificateSays) {
  fold(10, MANAGER, MANAGER);
  EXPECT_EQ(kind(shows(MANAGER, 12)), CallerKind::manager);
  fold(20, WORKER, MANAGER);
  EXPECT_EQ(kind(shows(MANAGER, 12)), CallerKind::manager) << "Raft has not let go of it yet";
  fold(21, WORKER, WORKER);
  EXPECT_EQ(kind(shows(MANAGER, 12)), CallerKind::worker);
}

TEST_F(RevocationsTest, ALaggingManagerBelievesACertificateThatIsNewerThanWhatItHasRead) {
  fold(21, WORKER, WORKER);
  EXPECT_EQ(kind(shows(MANAGER, 40)), CallerKind::manager) << "its promotion was not read here yet";
  EXPECT_FALSE(revocations_.predates_demotion(kId, {Term{2}, LogIndex{40}}));
}

TEST_F(RevocationsTest, AManagerThatWasDemotedAndTakenInAgainNeedsANewerCertificate) {
  fold(21, WORKER, WORKER);
  fold(25, MANAGER, WORKER);
  EXPECT_EQ(kind(shows(MANAGER, 12)), CallerKind::manager);
  EXPECT_TRUE(revocations_.predates_demotion(kId, {Term{2}, LogIndex{12}})) << "one that has read up to 21 refuses it";
}

TEST_F(RevocationsTest, WithoutAMarkInTheCertificateTheIssuersClockDecides) {
  fold(21, WORKER, WORKER);
  PeerIdentity old = shows(MANAGER, 0, Term{});
  old.valid_from.ns = 19 * kBackdatedNs;  // issued an hour later, at 20 h
  EXPECT_EQ(kind(old), CallerKind::worker);
  old.valid_from.ns = 21 * kBackdatedNs;
  EXPECT_EQ(kind(old), CallerKind::manager);
}

TEST_F(RevocationsTest, AfterANewBeginningTheOldManagersMayOnlyAsk) {
  fold(31, WORKER, WORKER);
  own_ = {next_epoch(Term{2}), LogIndex{30}};
  EXPECT_EQ(kind(shows(MANAGER, 500)), CallerKind::left_behind) << "500 is a place in another history";
  EXPECT_EQ(kind(shows(WORKER, 500)), CallerKind::worker);
}

TEST_F(RevocationsTest, AManagerOfALaterEpochIsAdmittedWhateverTheIndexOfItsCertificate) {
  fold(31, WORKER, WORKER);
  EXPECT_EQ(kind(shows(MANAGER, 12, next_epoch(Term{2}))), CallerKind::manager) << "12 is an index of another log";
  EXPECT_EQ(kind(shows(WORKER, 12, next_epoch(Term{2}))), CallerKind::worker);
}

TEST_F(RevocationsTest, ARemovedManagerCannotReplaceTheClusterByALaterEpoch) {
  revocations_.follow({Aggregate::node, kId, true, NodePtr{}});
  EXPECT_EQ(kind(shows(MANAGER, 500, next_epoch(Term{2}))), CallerKind::removed);
}

// Three managers, one of them demoted: it keeps its certificate, and uses it against the other two.
TEST(DemotedManager, CanNeitherSubmitNorSpeakToRaft) {
  const TestSwarm swarm;
  Host host{swarm, 'a'};
  host.start();
  const std::string demoted = object_id('d');
  Holder keeps{swarm.issue(demoted, MANAGER, std::chrono::hours{1}, {Term{2}, LogIndex{12}})};
  GrpcPeerWire wire{keeps.source()};
  wire.set_peers({peer(host.id, host.addr())});
  wire.send({heartbeat(demoted, host.id, 1)});
  ASSERT_TRUE(host.endpoint->delivered.take()) << "while it was a manager";

  host.fold(
      demoted, [](Node&) {}, LogIndex{21});
  const auto told = std::make_shared<Arrivals<Outcome>>();
  Command command;
  command.set_id("c");
  wire.forward(host.id, std::move(command), {"root", "test"}, [told](const Outcome& outcome) { told->add(outcome); });
  const auto outcome = told->take();
  ASSERT_TRUE(outcome);
  EXPECT_EQ(static_cast<Errc>(outcome->code()), Errc::unavailable);
  EXPECT_EQ(outcome->text(), "only managers may do this, and the caller is a worker");
  for (std::uint64_t term = 100; term < 110; ++term) wire.send({heartbeat(demoted, host.id, term)});
  EXPECT_FALSE(host.endpoint->delivered.take(std::chrono::milliseconds{500}));
}

TEST(SupersededCertificate, OpensNoSessionAndCannotBecomeTheNewestAgain) {
  const TestSwarm swarm;
  Host host{swarm, 'a'};
  host.start();
  const std::string id = object_id('w');
  Holder old{swarm.issue(id, WORKER, std::chrono::hours{1}, {Term{2}, LogIndex{12}})};
  GrpcSessionWire wire{old.source()};
  const auto told = std::make_shared<NotingSink<wire::ToAgent>>();
  const FromAgentSink open = wire.dial(host.addr(), told);
  const auto session = host.endpoint->sessions.take();
  ASSERT_TRUE(session);

  const auto hello = [](std::uint64_t index) {
    auto message = std::make_shared<wire::FromAgent>();
    message->set_wall_ns(1);
    TlsInfo& tls = *message->mutable_hello()->mutable_description()->mutable_tls();
    tls.set_issued_term(2);
    tls.set_issued_index(index);
    return message;
  };
  host.fold(
      id, [&](Node& node) { *node.mutable_description() = hello(40)->hello().description(); }, LogIndex{41});
  open->put(hello(40));
  EXPECT_TRUE(session->said->messages.take()) << "a session goes on with the certificate it was opened with";
  open->put(hello(12));
  const auto why = told->ends.take();
  ASSERT_TRUE(why);
  EXPECT_EQ(why->code, Errc::unauthenticated);
  wire.dial(host.addr(), told);
  const auto later = told->ends.take();
  ASSERT_TRUE(later);
  EXPECT_EQ(later->text, why->text);
}

// A manager that was left behind learns it from anybody whose certificate a manager of the new cluster has issued.
TEST(LeftBehind, IsToldByTheCertificatesOfTheNewCluster) {
  const TestSwarm swarm;
  Host host{swarm, 'a'};
  host.start();
  const Term later = next_epoch(Term{2});
  Holder worker{swarm.issue(object_id('w'), WORKER, std::chrono::hours{1}, {later, LogIndex{12}})};
  GrpcSessionWire wire{worker.source()};
  const FromAgentSink open = wire.dial(host.addr(), std::make_shared<NotingSink<wire::ToAgent>>());
  const auto message = host.endpoint->delivered.take();
  ASSERT_TRUE(message);
  EXPECT_TRUE(message->head.has_replaced());
  EXPECT_EQ(message->term(), later);
  EXPECT_EQ(message->to(), host.id);
}

}  // namespace
}  // namespace skein
