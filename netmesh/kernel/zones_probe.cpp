#include "netmesh/kernel/zones_probe.h"

#include <spdlog/spdlog.h>

#include "netmesh/kernel/in_namespace.h"
#include "netmesh/kernel/nft.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/rules/overlay_rules.h"

namespace skein::mesh {

bool probe_zones(Balancer balancer) {
  RuleSet rules;
  separate_entry_nodes(rules, balancer);
  const Result<void> tried = in_new_namespace([&rules]() -> Result<void> {
    Result<Nft> nft = Nft::open(kIpFamily);
    if (!nft) return nft.refusal();
    if (Result<void> written = nft->write(rule_edits(rules, {})); !written) return written;
    const Result<RuleSet> listed = nft->read();
    if (!listed) return listed.refusal();
    if (!rule_edits(rules, *listed).empty()) return Refusal{Errc::fault, "nftables lists the rules in another form"};
    return {};
  });
  if (!tried)
    spdlog::warn("mesh: no conntrack zones, connections that enter at different nodes may collide error={:?}",
                 tried.refusal().text);
  return static_cast<bool>(tried);
}

}  // namespace skein::mesh
