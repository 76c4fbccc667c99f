#include "runtime/identity/cluster_root.h"

#include <map>

#include "events/domain/trusted_roots.h"
#include "runtime/identity/join_token.h"
#include "tests/runtime/identity/swarm_fixture.h"

namespace skein {
namespace {

using test::kNow;

class ClusterRootTest : public testing::Test {
 protected:
  ClusterRootTest() {
    cluster_.set_root_ca_cert_pem(root_.cert_pem);
    cluster_.set_root_ca_key_payload("root key");
    payloads_["root key"] = root_.key_pem;
  }
  Result<NewRootCa> replace(const WantedRoot& wanted = {}) { return replace_root(cluster_, read_, wanted, kNow, rng_); }
  // The cluster as the events of `command` leave it.
  void start(const NewRootCa& command) {
    RootRotation& rotation = *cluster_.mutable_root_rotation();
    rotation.set_cert_pem(command.cert_pem());
    rotation.set_cross_pem(command.cross_pem());
    rotation.set_key_payload("next key");
    *rotation.mutable_tls() = command.tls();
    payloads_["next key"] = command.key();
  }

  SeededRng rng_{5};
  const RootCa root_ = *make_root_ca(kNow);
  Cluster cluster_;
  std::map<std::string, std::string> payloads_;
  const ReadPayload read_ = [this](const std::string& digest) -> Result<std::string> { return payloads_.at(digest); };
};

TEST_F(ClusterRootTest, TheRootSignsUntilItIsReplaced) {
  EXPECT_EQ(signing_root(cluster_, read_)->cert_pem, root_.cert_pem);
  EXPECT_EQ(wanted_issuer(cluster_), "");
  const NewRootCa next = *replace();
  start(next);
  const RootCa signer = *signing_root(cluster_, read_);
  EXPECT_EQ(signer.cert_pem, next.cert_pem());
  const test::Issued issued = test::issue(signer, WORKER);
  EXPECT_TRUE(check_certificate(issued.chain_pem, cluster_.root_ca_cert_pem(), kNow))
      << "others trust the old root still";
  EXPECT_TRUE(check_certificate(issued.chain_pem, next.cert_pem(), kNow));
  EXPECT_EQ(tls_info_of(issued.chain_pem, trusted_roots(cluster_)).cert_issuer_public_key(), wanted_issuer(cluster_));
}

TEST_F(ClusterRootTest, NewTokensAreForTheNewRoot) {
  const NewRootCa next = *replace();
  EXPECT_TRUE(is_root_of(*parse_join_token(next.worker_token()), next.cert_pem()));
  EXPECT_TRUE(is_root_of(*parse_join_token(next.manager_token()), next.cert_pem()));
  EXPECT_NE(next.worker_token(), next.manager_token());
}

TEST_F(ClusterRootTest, TakesARootOfTheUsers) {
  const RootCa own = *make_root_ca(kNow);
  EXPECT_EQ(replace({own.cert_pem, own.key_pem})->cert_pem(), own.cert_pem);
  EXPECT_FALSE(replace({own.cert_pem, root_.key_pem}));
  const NewRootCa same = *replace({root_.cert_pem, root_.key_pem});
  EXPECT_EQ(same.cert_pem(), root_.cert_pem);
  EXPECT_EQ(same.cross_pem(), "");
}

// `root` once more: the same key, another certificate.
RootCa issued_again(const RootCa& root) {
  RootCa again = root;
  again.cert_pem = *cross_sign(root, root, kNow);
  return again;
}

TEST_F(ClusterRootTest, ANewRootHasANewKey) {
  const RootCa again = issued_again(root_);
  ASSERT_NE(again.cert_pem, root_.cert_pem);
  const auto refused = replace({again.cert_pem, again.key_pem});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.refusal().text, "Cannot update to a cert with an identical key");
}

TEST_F(ClusterRootTest, NorThatOfTheRootThatIsOnItsWay) {
  const RootCa own = *make_root_ca(kNow);
  start(*replace({own.cert_pem, own.key_pem}));
  const RootCa again = issued_again(own);
  EXPECT_FALSE(replace({again.cert_pem, again.key_pem}));
  EXPECT_TRUE(replace({own.cert_pem, own.key_pem}));
  EXPECT_TRUE(replace({root_.cert_pem, root_.key_pem})) << "back to the old one";
}

TEST(SignedText, ProvesWhoHoldsTheKey) {
  const RootCa root = *make_root_ca(kNow);
  const test::Issued node = test::issue(root, WORKER);
  const std::string signature = *sign_text("text", node.key_pem);
  EXPECT_TRUE(is_signed("text", signature, node.chain_pem));
  EXPECT_FALSE(is_signed("texts", signature, node.chain_pem));
  EXPECT_FALSE(is_signed("text", signature + "x", node.chain_pem));
  EXPECT_FALSE(is_signed("text", "", node.chain_pem));
  EXPECT_FALSE(is_signed("text", signature, test::issue(root, WORKER).chain_pem));
  EXPECT_FALSE(is_signed("text", signature, "nonsense"));
  EXPECT_FALSE(sign_text("text", "nonsense"));
}

}  // namespace
}  // namespace skein
