#include "actors/plan/network/used_subnets.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "events/base/rng.h"

namespace skein::plan {
namespace {

TEST(UsedSubnets, CoverExactlyWhatWasAdded) {
  SeededRng rng{37};
  UsedSubnets used;
  std::array<bool, 64> truth{};
  const auto subnet = [](std::uint64_t number) { return "10.0." + std::to_string(number) + ".0/24"; };
  for (int step = 0; step < 150; ++step) {
    const std::uint64_t added = rng.below(truth.size());
    truth.at(added) = true;
    used.add(subnet(added));
    const std::vector<std::string> texts = used.texts();
    for (std::size_t number = 0; number < truth.size(); ++number) {
      const IpPrefix asked = IpPrefix::parse(subnet(number)).value_or(IpPrefix{});
      const auto covers = [&](const std::string& text) {
        return IpPrefix::parse(text).value_or(asked).overlaps(asked);
      };
      ASSERT_EQ(std::ranges::any_of(texts, covers), truth.at(number)) << step << " " << number;
    }
  }
}

TEST(UsedSubnets, HalvesOfBothFamiliesAreJoined) {
  UsedSubnets used;
  for (const char* cidr : {"0.0.0.0/2", "128.0.0.0/1", "64.0.0.7/2", "fd00:0:0:1::/64", "fd00::/64", "", "fd01::/64"})
    used.add(cidr);
  EXPECT_EQ(used.texts(), (std::vector<std::string>{"0.0.0.0/0", "fd00::/63", "fd01::/64"}));
}

}  // namespace
}  // namespace skein::plan
