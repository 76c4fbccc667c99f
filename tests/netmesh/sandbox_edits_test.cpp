// The edits that are computed from changed virtual IPs alone, compared with the difference of two whole tables.
#include <gtest/gtest.h>

#include "events/base/rng.h"
#include "netmesh/plan/rules/overlay_rules.h"

namespace skein::mesh {
namespace {

void change(SandboxRules& rules, Rng& rng) {
  const auto address = [&rng] { return Ipv4{0x0a000002U + static_cast<std::uint32_t>(rng.below(12))}; };
  const auto port = [&rng] { return static_cast<std::uint16_t>(80 + rng.below(3)); };
  const std::uint64_t kind = rng.below(10);
  if (kind == 0) rules.ingress_link = rules.ingress_link.empty() ? "eth0" : "";
  if (kind == 1) rules.published[{PortConfig::TCP, port()}] = port();
  if (kind == 2) rules.vips.erase(address());
  if (kind == 3) rules.vips[address()].clear();
  if (kind > 3) rules.vips[address()].push_back({address(), 0});
}

TEST(SandboxEditsTest, EqualTheDifferenceOfTheWholeTables) {
  SeededRng rng{1};
  for (const Balancer balancer : {Balancer::nftables, Balancer::ipvs}) {
    SandboxRules wanted;
    for (int step = 0; step < 300; ++step) {
      const SandboxRules before = wanted;
      for (auto left = rng.below(4); left > 0; --left) change(wanted, rng);
      ASSERT_EQ(sandbox_edits(wanted, before, balancer),
                rule_edits(sandbox_rules(wanted, balancer), sandbox_rules(before, balancer)))
          << "step " << step;
    }
  }
}

}  // namespace
}  // namespace skein::mesh
