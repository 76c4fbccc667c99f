// EgressSubnet: the subnet of docker_gwbridge.
//
// Docker has that bridge only in a swarm, so its users expect the subnet to be free otherwise. While nothing uses the
// bridge, it therefore takes another subnet if a network of the node needs its own, or if the pool does not have it.
// Threads: follow() and note_use() from the one that applies; the others from any in the node's namespace.
#pragma once
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "actors/ports/network_plane.h"
#include "events/base/result.h"
#include "netmesh/plan/memory.h"

namespace skein::mesh {

class EgressSubnet {
 public:
  // `pool`: CIDRs; empty: Docker's. `state`: the leader's last one, or null.
  static Result<std::shared_ptr<EgressSubnet>> open(std::vector<std::string> pool, const Memory& memory,
                                                    const SwarmNetworks* state);
  EgressSubnet(std::vector<std::string> pool, Subnet subnet) : pool_{std::move(pool)}, subnet_{subnet} {}

  Subnet get() const { return subnet_; }
  // Whether the bridge is unused, and a free subnet is left for it beside these CIDRs.
  bool can_make_room(const std::vector<std::string>& others) const;
  void note_use(const Memory& memory, const SwarmNetworks* state);  // after steps have changed the memory
  // Before each plan.
  void follow(const WantedNetwork& wanted, const Memory& memory);

 private:
  const std::vector<std::string> pool_;
  std::atomic<Subnet> subnet_;
  std::atomic<bool> is_used_ = true;
};

}  // namespace skein::mesh
