#include "actors/plan/container/engine_claims.h"

#include <gmock/gmock.h>

namespace skein::plan {
namespace {

const NodeResource kDataVolume{NodeResource::Kind::volume, "data"};

TEST(EngineClaims, AUserWaitsForARemovalThatHasBegun) {
  EngineClaims claims;
  ASSERT_TRUE(claims.lock(kDataVolume, true, 1).at(0).is_locked);
  EXPECT_TRUE(claims.use(kDataVolume, "a", 2).empty());
  const auto grants = claims.unlock(kDataVolume);
  ASSERT_EQ(grants.size(), 1U);
  EXPECT_EQ(grants[0].ticket, 2U);
  EXPECT_EQ(claims.release("a"), std::vector{kDataVolume});
  EXPECT_TRUE(claims.empty());
}

TEST(EngineClaims, ARemovalThatWaitedSeesAUserThatCameLater) {
  EngineClaims claims;
  claims.lock(kDataVolume, false, 1);
  EXPECT_TRUE(claims.lock(kDataVolume, true, 2).empty());
  EXPECT_TRUE(claims.use(kDataVolume, "a", 3).empty());
  const auto grants = claims.unlock(kDataVolume);
  ASSERT_EQ(grants.size(), 2U);
  EXPECT_FALSE(grants[0].is_locked);
  EXPECT_THAT(grants[0].users, testing::ElementsAre("a"));
}

TEST(EngineClaims, AHeldLockDelaysNeitherARefusalNorAnotherResource) {
  EngineClaims claims;
  claims.use(kDataVolume, "a", 1);
  claims.lock(kDataVolume, false, 2);
  EXPECT_FALSE(claims.lock(kDataVolume, true, 3).at(0).is_locked);
  EXPECT_TRUE(claims.lock({NodeResource::Kind::volume, "other"}, false, 4).at(0).is_locked);
}

TEST(EngineClaims, ANameHasOneOwner) {
  EngineClaims claims;
  ASSERT_TRUE(claims.claim_name("web", "a"));
  EXPECT_THAT(claims.claim_name("web", "b").refusal().text, testing::HasSubstr("already in use by container \"a\""));
  claims.release_name("web", "b");
  EXPECT_FALSE(claims.claim_name("web", "b"));
  claims.release("a");
  EXPECT_TRUE(claims.claim_name("web", "b"));
}

TEST(EngineClaims, AChooserSeesTheAddressesOfOthersOnThatNetwork) {
  EngineClaims claims;
  const NodeResource network{NodeResource::Kind::network, "n"};
  claims.use(network, "a", 1);
  claims.set_addresses("a", {{"n", "10.0.0.2"}, {"o", "10.1.0.2"}});
  claims.set_addresses("b", {{"n", "10.0.0.3"}});
  ASSERT_TRUE(claims.claim_addresses("b", [](const TakenAddresses& taken) {
    EXPECT_THAT(taken("n"), testing::ElementsAre("10.0.0.2"));
    return std::vector<NetworkAddress>{{"o", "10.1.0.3"}};
  }));
  EXPECT_FALSE(claims.lock(network, true, 2).at(0).is_locked);
  claims.set_addresses("a", {});
  claims.set_addresses("b", {});
  EXPECT_TRUE(claims.empty());
}

}  // namespace
}  // namespace skein::plan
