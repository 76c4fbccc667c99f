// The choice of a network's VXLAN id. Subnets are in tests/data/domain/network.txt.
#include "events/domain/network_plan.h"

#include <gtest/gtest.h>

namespace skein::network {
namespace {

TEST(NetworkPlan, TheVxlanIdIsTheNextFreeOneAndWrapsAround) {
  NetworkFacts facts;
  facts.used_vnis = {kVniMax, 5001, kVniMin, 5000, 5003};
  EXPECT_EQ(*plan_vni({}, facts, 4999), 4999U);
  EXPECT_EQ(*plan_vni({}, facts, 5000), 5002U);
  EXPECT_EQ(*plan_vni({}, facts, kVniMax - 1), kVniMax - 1);
  EXPECT_EQ(*plan_vni({}, facts, kVniMax), kVniMin + 1);
}

}  // namespace
}  // namespace skein::network
