#include "runtime/wire/enroll/swarm_enroller.h"

#include <map>

#include "events/domain/node.h"
#include "runtime/identity/join_token.h"
#include "tests/runtime/identity/swarm_fixture.h"

namespace skein {
namespace {

using namespace test;

class SetClock final : public Clock {
 public:
  WallTime now() const override { return now_; }
  WallTime now_ = kNow;
};

// A manager whose View is right at once, but for what others have logged: that it sees after a barrier. Knows the
// commands about nodes only.
class OneManager final : public Gateway {
 public:
  explicit OneManager(const Clock& clock) : clock_{clock} {
    root_ = *make_root_ca(clock.now());
    Event event = event_for(kClusterId);
    ClusterFounded& founded = *event.mutable_cluster_founded();
    founded.mutable_spec()->set_node_cert_expiry_ns(90 * kDayNs);
    founded.set_root_ca_cert_pem(root_.cert_pem);
    founded.set_root_ca_key_payload(keep(root_.key_pem));
    founded.set_worker_token_payload(keep(worker_token_ = make_join_token(root_.cert_pem, rng_)));
    founded.set_manager_token_payload(keep(manager_token_ = make_join_token(root_.cert_pem, rng_)));
    founded.set_data_path_port(4789);
    fold(std::move(event));
  }

  Outcome submit(Command command, const Caller&) override {
    Node state;
    const std::string id = command.has_join_node() ? command.join_node().node_id() : command.readmit_node().node_id();
    if (const NodePtr known = view_.node(id)) state = *known;
    const DecideContext context{clock_.now(), rng_};
    const auto decision = command.has_join_node() ? node::decide(state, command.join_node(), context)
                                                  : node::decide(state, command.readmit_node(), context);
    Outcome outcome;
    if (!decision) outcome.set_code(static_cast<std::uint32_t>(decision.refusal().code));
    if (decision)
      for (const Event& event : decision->events) fold(event);
    return outcome;
  }
  void fold(Event event) {
    Record record;
    record.set_index(view_.index().value() + 1);
    record.set_at_ns(clock_.now().ns);
    *record.add_events() = std::move(event);
    view_.apply(record);
  }
  void read(const std::function<void(const View&)>& reader) override { reader(view_); }
  Result<std::string> payload(const std::string& digest) override { return payloads_.at(digest); }

  Result<void> read_at(Moment, const std::function<void(const View&)>&) override { return unasked(); }
  std::unique_ptr<LogTail> tail(LogIndex) override { return nullptr; }
  Result<RecordPtr> record(LogIndex) override { return unasked(); }
  Result<std::uint64_t> verify(const LogWatch&) override { return unasked(); }
  Result<ReplayReport> replay(const LogWatch&) override { return unasked(); }
  std::string node_id() const override { return node_id_; }
  std::string leader_id() const override { return node_id(); }
  std::vector<ManagerSeen> managers() const override { return {}; }
  Result<void> barrier() override {
    if (alone_) return Refusal{Errc::unavailable, kNoLeader};
    for (Event& event : std::exchange(unread_, {})) fold(std::move(event));
    return {};
  }
  std::unique_ptr<LogInflow> read_logs(wire::LogOrder) override { return nullptr; }

  RootCa root_;
  std::string worker_token_, manager_token_;
  View view_;
  std::string node_id_ = "this";
  std::vector<Event> unread_;  // committed by others
  bool alone_ = false;

  std::string keep(const std::string& data) {
    const std::string digest = "payload " + std::to_string(payloads_.size());
    payloads_[digest] = data;
    return digest;
  }

 private:
  static Refusal unasked() { return {Errc::fault, "nobody should ask for this"}; }
  const Clock& clock_;
  SeededRng rng_{3};
  std::map<std::string, std::string> payloads_;
};

class SwarmEnrollerTest : public testing::Test {
 protected:
  // A machine that asks with the same key each time.
  struct Machine {
    CertificateRequest first = *make_certificate_request();
    std::string id = *node_id_of_request(first.csr_pem);
  };
  Result<wire::JoinReply> join(const Machine& machine, const std::string& token) {
    wire::JoinRequest request;
    request.set_join_token(token);
    request.set_csr_pem(machine.first.csr_pem);
    request.mutable_description()->set_hostname("host");
    return enroller_.join(request, "192.0.2.7");
  }
  Result<wire::Certificate> renew(const std::string& node_id, const IssuedAt& with = {}) {
    wire::RenewRequest request;
    request.set_csr_pem(make_certificate_request()->csr_pem);
    PeerIdentity caller;
    caller.node_id = node_id;
    caller.issued = with;
    return enroller_.renew(caller, request);
  }
  void wish(const std::string& node_id, NodeRole role) {
    Event event = event_for(node_id);
    event.mutable_node_spec_changed()->mutable_spec()->set_role(role);
    swarm_->fold(std::move(event));
  }

  SetClock clock_;
  const std::shared_ptr<OneManager> swarm_ = std::make_shared<OneManager>(clock_);
  SwarmEnroller enroller_{{[this] { return swarm_; }, clock_}};
};

TEST_F(SwarmEnrollerTest, LetsAWorkerIn) {
  const Machine machine;
  const auto joined = join(machine, swarm_->worker_token_);
  ASSERT_TRUE(joined) << joined.refusal().text;
  EXPECT_EQ(joined->role(), WORKER);
  EXPECT_EQ(joined->addr(), "192.0.2.7");
  EXPECT_EQ(joined->cluster_id(), kClusterId);
  const wire::Certificate& certificate = joined->certificate();
  EXPECT_TRUE(check_certificate(certificate.cert_pem(), certificate.root_ca_cert_pem(), kNow));
  EXPECT_EQ(read_identity(certificate.cert_pem())->node_id, machine.id);
  EXPECT_EQ(swarm_->view_.node(machine.id)->description().hostname(), "host");
}

TEST_F(SwarmEnrollerTest, AskingAgainMakesNoSecondNode) {
  const Machine machine;
  ASSERT_TRUE(join(machine, swarm_->worker_token_));
  ASSERT_TRUE(join(machine, swarm_->worker_token_));
  EXPECT_EQ(swarm_->view_.nodes().size(), 1U);
}

TEST_F(SwarmEnrollerTest, TheManagersTokenIsAWishForPromotion) {
  const Machine machine;
  EXPECT_EQ(join(machine, swarm_->manager_token_)->role(), MANAGER);
  EXPECT_EQ(swarm_->view_.node(machine.id)->spec().role(), MANAGER);
  EXPECT_EQ(swarm_->view_.node(machine.id)->role(), WORKER) << "Raft has not taken it in yet";
}

TEST_F(SwarmEnrollerTest, AWrongTokenOpensNothing) {
  SeededRng rng{9};
  for (const std::string& token : {std::string{}, make_join_token(swarm_->root_.cert_pem, rng)}) {
    const auto refused = join({}, token);
    ASSERT_FALSE(refused);
    EXPECT_TRUE(refused.refusal().text.starts_with("A valid join token is necessary to join this cluster"));
  }
  EXPECT_TRUE(swarm_->view_.nodes().empty());
}

TEST_F(SwarmEnrollerTest, ARotatedTokenIsUselessOnAManagerThatLagsBehind) {
  const std::string old = swarm_->worker_token_;
  SeededRng rng{9};
  const std::string next = make_join_token(swarm_->root_.cert_pem, rng);
  Event event = event_for(kClusterId);
  event.mutable_join_token_rotated()->set_role(WORKER);
  event.mutable_join_token_rotated()->set_token_payload(swarm_->keep(next));
  swarm_->unread_.push_back(std::move(event));
  const auto refused = join({}, old);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.refusal().text.starts_with("A valid join token is necessary to join this cluster"));
  EXPECT_TRUE(join({}, next));
}

TEST_F(SwarmEnrollerTest, ANodeThatWasRemovedGetsNothingFromAManagerThatLagsBehind) {
  const Machine machine;
  ASSERT_TRUE(join(machine, swarm_->worker_token_));
  Event event = event_for(machine.id);
  event.mutable_node_removed();
  swarm_->unread_.push_back(std::move(event));
  EXPECT_EQ(renew(machine.id).refusal().code, Errc::forbidden);
}

TEST_F(SwarmEnrollerTest, AManagerWithoutALeaderRenewsItsOwnCertificateOnly) {
  const Machine machine;
  ASSERT_TRUE(join(machine, swarm_->manager_token_));
  swarm_->alone_ = true;
  EXPECT_EQ(renew(machine.id).refusal().text, kNoLeader);
  swarm_->node_id_ = machine.id;
  EXPECT_TRUE(renew(machine.id));
}

TEST_F(SwarmEnrollerTest, CertificatesLiveAsLongAsTheSwarmSaysNow) {
  const Machine machine;
  const auto life = [this](const wire::Certificate& issued) {
    return (read_identity(issued.cert_pem())->valid_until.ns - clock_.now().ns) / kHourNs;
  };
  EXPECT_EQ(life(join(machine, swarm_->worker_token_)->certificate()), 90 * 24);
  Event event = event_for(kClusterId);
  event.mutable_cluster_spec_changed()->mutable_spec()->set_node_cert_expiry_ns(2 * kHourNs);
  swarm_->unread_.push_back(std::move(event));
  EXPECT_EQ(life(*renew(machine.id)), 2);
  EXPECT_EQ(life(join({}, swarm_->worker_token_)->certificate()), 2);
}

TEST_F(SwarmEnrollerTest, TheSwarmSaysWhichRoleARenewedCertificateHas) {
  const Machine machine;
  ASSERT_TRUE(join(machine, swarm_->worker_token_));
  EXPECT_EQ(renew(machine.id)->role(), WORKER);
  wish(machine.id, MANAGER);
  EXPECT_EQ(read_identity(renew(machine.id)->cert_pem())->role, MANAGER);
  EXPECT_EQ(renew("0000000000000000000000000").refusal().code, Errc::forbidden);
}

TEST_F(SwarmEnrollerTest, AnExpiredCertificateTakesAnOperatorsWord) {
  const Machine machine;
  const std::string old = join(machine, swarm_->worker_token_)->certificate().cert_pem();
  clock_.now_.ns += 100 * kDayNs;
  wire::ReadmitRequest request;
  request.set_csr_pem(make_certificate_request()->csr_pem);
  request.set_expired_cert_pem(old);
  request.set_signature(*sign_text(request.csr_pem(), machine.first.key_pem));
  const auto refused = enroller_.readmit(request);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.refusal().text.find("node " + machine.id + " has expired; run \"skein node readmit"),
            std::string::npos);

  Command allow;
  allow.mutable_readmit_node()->set_node_id(machine.id);
  allow.mutable_readmit_node()->set_for_ns(kHourNs);
  ASSERT_EQ(swarm_->submit(allow, {}).code(), 0U);
  const auto readmitted = enroller_.readmit(request);
  ASSERT_TRUE(readmitted) << readmitted.refusal().text;
  EXPECT_TRUE(check_certificate(readmitted->cert_pem(), swarm_->root_.cert_pem, clock_.now()));

  wire::ReadmitRequest stolen = request;  // by somebody who has the certificate, but not its key
  stolen.set_signature(*sign_text(request.csr_pem(), make_certificate_request()->key_pem));
  EXPECT_EQ(enroller_.readmit(stolen).refusal().code, Errc::unauthenticated);
  clock_.now_.ns += 2 * kHourNs;
  EXPECT_EQ(enroller_.readmit(request).refusal().code, Errc::forbidden) << "the hour is over";
}

TEST_F(SwarmEnrollerTest, ACertificateFromTheFutureIsReplacedWithoutAnOperator) {
  const Machine machine;
  clock_.now_.ns += 100 * kDayNs;
  wire::ReadmitRequest request;
  request.set_expired_cert_pem(join(machine, swarm_->worker_token_)->certificate().cert_pem());
  clock_.now_.ns -= 100 * kDayNs;
  request.set_csr_pem(make_certificate_request()->csr_pem);
  request.set_signature(*sign_text(request.csr_pem(), make_certificate_request()->key_pem));
  EXPECT_EQ(enroller_.readmit(request).refusal().code, Errc::unauthenticated) << "it takes the certificate's key";
  request.set_signature(*sign_text(request.csr_pem(), machine.first.key_pem));
  const auto replaced = enroller_.readmit(request);
  ASSERT_TRUE(replaced) << replaced.refusal().text;
  EXPECT_TRUE(check_certificate(replaced->cert_pem(), swarm_->root_.cert_pem, clock_.now()));
}

TEST_F(SwarmEnrollerTest, AWorkerSendsAskersElsewhere) {
  SwarmEnroller enroller{{[] { return nullptr; }, clock_}};
  EXPECT_EQ(enroller.trust().refusal().code, Errc::unavailable);
}

}  // namespace
}  // namespace skein
