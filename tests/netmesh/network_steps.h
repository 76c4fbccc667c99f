// Turns the states that a test writes into what the mesh actor gives a plane: a folded state, and the step to it.
#pragma once
#include <memory>

#include "actors/ports/network_plane.h"

namespace skein::mesh {

class NetworkSteps {
 public:
  // Replaces wanted.state, whose lists need not be sorted, and sets wanted.step.
  void take(WantedNetwork& wanted);

 private:
  std::shared_ptr<const NetworkState> earlier_, newest_ = std::make_shared<NetworkState>();
};

}  // namespace skein::mesh
