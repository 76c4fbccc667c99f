// Turns the states that a test writes into what the mesh actor gives a plane: each shares its unchanged tasks with the
// one before.
#pragma once
#include <memory>

#include "actors/plan/network/swarm_networks.h"

namespace skein::mesh {

class NetworkSteps {
 public:
  std::shared_ptr<const SwarmNetworks> next(const NetworkState& state);  // its lists need not be sorted

 private:
  SwarmNetworks newest_;
};

}  // namespace skein::mesh
