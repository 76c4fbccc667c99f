#include "tests/netmesh/network_steps.h"

namespace skein::mesh {

std::shared_ptr<const SwarmNetworks> NetworkSteps::next(const NetworkState& state) {
  const auto changes = std::make_shared<NetworkChanges>();
  changes->set_index(state.index());
  changes->set_complete(true);
  changes->set_data_path_port(state.data_path_port());
  *changes->mutable_nodes() = state.nodes();
  *changes->mutable_networks() = state.networks();
  *changes->mutable_services() = state.services();
  *changes->mutable_tasks() = state.tasks();
  *changes->mutable_keys() = state.keys();
  newest_ = newest_.with({changes});
  return std::make_shared<const SwarmNetworks>(newest_);
}

}  // namespace skein::mesh
