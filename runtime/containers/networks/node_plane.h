// NodePlane: the node's NetworkPlane: adds the node's own networks to those that a swarm needs.
//
// The mesh actor passes sandboxes and the swarm's networks; the node's own
// networks are always added. A network of the swarm that is not an overlay is one of them while a sandbox is on it, and
// its addresses are chosen here. They are stored with the containers, whose sandboxes have them after a restart.
// Threads: as NetworkPlane.
#pragma once
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "actors/ports/network_plane.h"
#include "runtime/containers/networks/node_networks.h"

namespace skein {

class NodePlane final : public NetworkPlane {
 public:
  NodePlane(NetworkPlane& kernel, NodeNetworks& networks) : kernel_{kernel}, networks_{networks} {}

  Result<NetworkSeen> apply(const WantedNetwork& wanted) override;
  Result<BridgeInfo> bridge() const override { return kernel_.bridge(); }
  Result<std::vector<std::string>> used_subnets() const override { return kernel_.used_subnets(); }
  Result<void> clear() override { return kernel_.clear(); }

 private:
  using Attachments = std::map<std::pair<TaskId, std::string>, TaskNetwork>;  // by sandbox and network

  struct Unserved {
    std::string why;
    bool may_wait = false;  // for the address of a task that is being replaced
  };

  std::map<TaskId, Unserved> choose_addresses_in(std::vector<WantedSandbox>& sandboxes);

  NetworkPlane& kernel_;
  NodeNetworks& networks_;
  Attachments chosen_;
};

}  // namespace skein
