#include "runtime/identity/renewal.h"

#include <atomic>

#include "tests/runtime/identity/swarm_fixture.h"

namespace skein {
namespace {

using namespace test;

class SetClock final : public Clock {
 public:
  WallTime now() const override { return {now_.load()}; }
  void set(WallTime time) { now_ = time.ns; }

 private:
  std::atomic<std::int64_t> now_{kNow.ns};
};

TEST(RenewalTime, IsInTheThirdQuarterOfALife) {
  SeededRng rng{1};
  PeerIdentity self;
  self.valid_from = {kNow.ns - kHourNs};
  self.valid_until = {kNow.ns + 100 * kHourNs};
  std::int64_t first = kNow.ns + 1000 * kHourNs, last = 0;
  for (int i = 0; i < 1000; ++i) {
    const std::int64_t at = renewal_time(self, rng).ns;
    first = std::min(first, at);
    last = std::max(last, at);
  }
  EXPECT_GE(first, kNow.ns + 50 * kHourNs);
  EXPECT_LT(first, kNow.ns + 52 * kHourNs);
  EXPECT_GT(last, kNow.ns + 78 * kHourNs);
  EXPECT_LE(last, kNow.ns + 80 * kHourNs);
}

// A node with a certificate for a day, a swarm that issues others, and a clock that the test sets.
class RenewalTest : public FilesTest {
 protected:
  void SetUp() override {
    const CertificateRequest request = *make_certificate_request();
    node_id_ = *node_id_of_request(request.csr_pem);
    identity_ = *NodeIdentity::create(dir_ / "certificates",
                                      {request.key_pem, *certificate(request.csr_pem), root_.cert_pem, {}}, {});
    identity_->on_change([this](const auto&) {
      ++changes_;
      changes_.notify_all();
    });
    renewal_ = std::make_unique<Renewal>(Renewal::Parts{*identity_, clock_, std::make_unique<SeededRng>(3),
                                                        [this](const std::string& csr) { return answer(csr); },
                                                        [this](const std::string&) {
                                                          ++settled_;
                                                          settled_.notify_all();
                                                        }});
    renewal_->start();
  }

  Result<std::string> certificate(const std::string& csr) {
    const NodeRole role = manager_ ? MANAGER : WORKER;
    return issue_certificate(signer_, csr, {node_id_, kClusterId, role}, kDayNs, clock_.now());
  }
  Result<wire::Certificate> answer(const std::string& csr) {
    ++asked_;
    if (nobody_there_) return Refusal{Errc::unavailable, "nobody there"};
    wire::Certificate out;
    out.set_cert_pem(*certificate(csr));
    out.set_root_ca_cert_pem(root_.cert_pem);
    return out;
  }
  // Waits until `counter` has left `seen`.
  static void wait_for_more(const std::atomic<int>& counter, int seen) { counter.wait(seen); }

  SetClock clock_;
  const RootCa root_ = *make_root_ca(kNow);
  RootCa signer_ = root_;
  std::string node_id_;
  std::atomic<bool> manager_ = false, nobody_there_ = false;
  std::atomic<int> asked_ = 0, changes_ = 0, settled_ = 0;
  std::unique_ptr<NodeIdentity> identity_;
  std::unique_ptr<Renewal> renewal_;
};

TEST_F(RenewalTest, RenewsInTimeWithANewKey) {
  const auto before = identity_->credentials();
  clock_.set({kNow.ns + 81 * kDayNs / 100});
  renewal_->look_again();
  wait_for_more(changes_, 0);
  const auto after = identity_->credentials();
  EXPECT_NE(after->key_pem, before->key_pem);
  EXPECT_EQ(after->self.valid_until.ns, clock_.now().ns + kDayNs);
  EXPECT_EQ(asked_, 1);
}

TEST_F(RenewalTest, RenewsAtOnceForAnotherRole) {
  manager_ = true;
  wire::SwarmNews news;
  news.set_role(MANAGER);
  renewal_->follow(news);
  wait_for_more(changes_, 0);
  EXPECT_EQ(identity_->credentials()->self.role, MANAGER);
}

TEST_F(RenewalTest, TriesAgainUntilSomebodyAnswers) {
  nobody_there_ = true;
  clock_.set({kNow.ns + 81 * kDayNs / 100});
  renewal_->look_again();
  for (int failures = 0; failures < 3; ++failures) {
    // The next try is counted from the clock as it stands when one has failed, so it may not move before.
    wait_for_more(settled_, failures);
    if (failures == 2) nobody_there_ = false;
    clock_.set({clock_.now().ns + 400'000'000'000});
    renewal_->look_again();
  }
  wait_for_more(changes_, 0);
  EXPECT_EQ(identity_->credentials()->self.valid_until.ns / kHourNs, (clock_.now().ns + kDayNs) / kHourNs);
}

TEST_F(RenewalTest, ReplacesACertificateThatWasIssuedWhileTheClockWasAhead) {
  clock_.set({kNow.ns + 30 * kDayNs});
  renewal_->look_again();
  wait_for_more(settled_, 0);
  clock_.set(kNow);
  renewal_->look_again();
  wait_for_more(changes_, 1);
  EXPECT_TRUE(check_certificate(identity_->credentials()->cert_pem, root_.cert_pem, kNow));
}

TEST_F(RenewalTest, ChangesOverToAnotherRoot) {
  RootCa next = *make_root_ca(kNow);
  next.cross_pem = *cross_sign(next, root_, kNow);
  signer_ = next;
  const std::string wanted = tls_info_of(next.cert_pem, "").cert_issuer_public_key();
  wire::SwarmNews news;
  news.set_role(WORKER);
  news.set_root_ca_cert_pem(root_.cert_pem);
  news.set_cert_issuer_public_key(wanted);
  renewal_->follow(news);
  wait_for_more(changes_, 0);
  const auto now = identity_->credentials();
  EXPECT_EQ(tls_info_of(now->cert_pem, now->roots_pem).cert_issuer_public_key(), wanted);
  news.set_root_ca_cert_pem(next.cert_pem);
  news.clear_cert_issuer_public_key();
  renewal_->follow(news);
  wait_for_more(changes_, 1);
  EXPECT_EQ(identity_->credentials()->roots_pem, next.cert_pem);
  EXPECT_TRUE(check_certificate(identity_->credentials()->cert_pem, next.cert_pem, kNow));
  EXPECT_EQ(asked_, 1) << "the certificate was good already";
}

}  // namespace
}  // namespace skein
