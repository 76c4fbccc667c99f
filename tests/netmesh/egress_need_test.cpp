#include "netmesh/plan/egress_need.h"

#include <gtest/gtest.h>

#include <memory>

#include "actors/plan/network/swarm_networks.h"

namespace skein::mesh {
namespace {

// The sandbox has no leg on docker_gwbridge so far.
bool gets_way_out(WantedSandbox sandbox, const NetworkState& state) {
  sandbox.task = TaskId{"one"};
  sandbox.networks.emplace_back().set_network_id("overlay");
  Memory memory;
  memory.allocations[sandbox.task] = {};
  WantedNetwork wanted;
  wanted.sandboxes = {sandbox};
  wanted.state = std::make_shared<const SwarmNetworks>(state);
  return without_needless_egress(wanted, memory).sandboxes.at(0).egress;
}

TEST(EgressNeed, TheRemovalOfAnInternalNetworkOpensNoWayOut) {
  WantedSandbox of_service, standalone;
  standalone.names = {"db"};
  for (const WantedSandbox& sandbox : {of_service, standalone}) {
    NetworkState state;
    EXPECT_FALSE(gets_way_out(sandbox, state));
    state.add_networks()->set_id("overlay");
    EXPECT_TRUE(gets_way_out(sandbox, state));
    state.mutable_networks(0)->mutable_spec()->set_internal(true);
    EXPECT_FALSE(gets_way_out(sandbox, state));
  }
}

TEST(EgressNeed, PublishedPortsDoNotWaitUntilANewNetworkIsKnown) {
  WantedSandbox standalone;
  standalone.names = {"web"};
  standalone.ports.emplace_back();
  EXPECT_TRUE(gets_way_out(standalone, {}));
}

}  // namespace
}  // namespace skein::mesh
