#include "netmesh/plan/egress_need.h"

#include <algorithm>

#include "netmesh/plan/allocate.h"
#include "netmesh/plan/bridge_networks.h"

namespace skein::mesh {

WantedNetwork without_needless_egress(WantedNetwork wanted, const Memory& memory) {
  std::map<std::string, bool> is_internal;
  std::vector<std::string> told_elsewhere;
  const BridgeNetworks own = bridge_networks(wanted.own, told_elsewhere);
  for (const auto& [id, network] : own) is_internal[id] = network.internal;
  if (wanted.state != nullptr) {
    for (const Network& network : wanted.state->networks()) is_internal[network.id()] |= network.spec().internal();
  }
  for (WantedSandbox& sandbox : wanted.sandboxes) {
    const auto before = memory.allocations.find(sandbox.task);
    const bool needs_leg_at_once = is_standalone(sandbox) && !sandbox.ports.empty();
    const bool was_closed = !needs_leg_at_once && before != memory.allocations.end() && before->second.address.none();
    const auto& networks = sandbox.networks;
    const bool closed = !networks.empty() && std::all_of(networks.begin(), networks.end(), [&](const TaskNetwork& one) {
      const auto known = is_internal.find(one.network_id());
      return known == is_internal.end() ? was_closed : known->second;
    });
    sandbox.egress = sandbox.egress && !closed && way_out(sandbox, own) == nullptr;
  }
  return wanted;
}

}  // namespace skein::mesh
