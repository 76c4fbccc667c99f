// The choice of a network's VXLAN id and subnet. More cases are in tests/data/domain/network.txt.
#include "events/domain/network_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "events/base/rng.h"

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

TEST(NetworkPlan, TheSubnetIsTheLowestOneWithoutAUsedAddress) {
  SeededRng rng{3};
  for (int round = 0; round < 2'000; ++round) {
    NetworkFacts facts;
    facts.default_pool = {"10.9.0.128/25"};
    facts.subnet_size = 28;
    std::array<bool, 256> is_used{};  // by the last byte of the address
    for (auto count = rng.below(8); count > 0; --count) {
      const auto address = rng.below(256), host_bits = rng.below(9);
      facts.used_subnets.push_back("10.9.0." + std::to_string(address) + "/" + std::to_string(32 - host_bits));
      std::fill_n(&is_used.at(address >> host_bits << host_bits), 1U << host_bits, true);
    }
    int first = 128;
    while (first < 256 && std::count(is_used.begin() + first, is_used.begin() + first + 16, true) > 0) first += 16;
    const auto planned = plan_subnets({}, facts);
    ASSERT_EQ(planned ? planned->at(0).subnet() : "", first < 256 ? "10.9.0." + std::to_string(first) + "/28" : "")
        << round;
  }
}

}  // namespace
}  // namespace skein::network
