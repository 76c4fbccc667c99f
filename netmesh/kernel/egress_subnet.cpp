#include "netmesh/kernel/egress_subnet.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "actors/plan/network/swarm_networks.h"
#include "netmesh/kernel/links.h"
#include "netmesh/kernel/routing.h"
#include "netmesh/plan/bridge_networks.h"
#include "netmesh/plan/names.h"
#include "netmesh/plan/subnet_choice.h"

namespace skein::mesh {
namespace {

// `others`: null if an existing bridge is to decide; otherwise the CIDRs to avoid beside those of the kernel.
Result<Subnet> free_egress_subnet(const std::vector<std::string>& pool, const std::vector<std::string>* others) {
  auto own = Links::open();
  if (!own) return own.refusal();
  auto links = own->links();
  if (!links) return links.refusal();
  auto routing = Routing::open();
  if (!routing) return routing.refusal();
  const auto routes = routing->routes();
  if (!routes) return routes.refusal();
  if (others != nullptr) {
    links->erase(kBridgeLink);
    for (const std::string& cidr : *others)
      if (network_of(cidr)) (*links)[""].addresses.insert(cidr);
  }
  return choose_subnet(pool, *links, *routes);
}

}  // namespace

Result<std::shared_ptr<EgressSubnet>> EgressSubnet::open(std::vector<std::string> pool, const Memory& memory,
                                                         const SwarmNetworks* state) {
  if (pool.empty()) pool = default_bridge_pool();
  const Result<Subnet> subnet = memory.subnet.none() ? free_egress_subnet(pool, nullptr) : memory.subnet;
  if (!subnet) return subnet.refusal();
  auto opened = std::make_shared<EgressSubnet>(std::move(pool), *subnet);
  opened->note_use(memory, state);
  return opened;
}

bool EgressSubnet::can_make_room(const std::vector<std::string>& others) const {
  return !is_used_ && free_egress_subnet(pool_, &others);
}

void EgressSubnet::note_use(const Memory& memory, const SwarmNetworks* state) {
  const auto has_address = [](const auto& entry) { return !entry.second.address.none(); };
  is_used_ = (state != nullptr && state->index() > 0) || std::ranges::any_of(memory.allocations, has_address);
}

// An overlap also moves a bridge that is in use, because a network may be created just before its first task starts.
void EgressSubnet::follow(const WantedNetwork& wanted, const Memory& memory) {
  note_use(memory, wanted.state.get());
  const Subnet now = subnet_;
  bool has_to_move = !is_used_ && std::ranges::find(pool_, now.text()) == pool_.end();
  std::vector<std::string> others;
  for (const Network& network : wanted.own) {
    for (const IpamConfig& config : network.ipam()) {
      const auto subnet = is_bridge(network) ? network_of(config.subnet()) : std::nullopt;
      has_to_move = has_to_move || (subnet && subnet->overlaps(now));
      others.push_back(config.subnet());
    }
  }
  if (!has_to_move) return;
  const Result<Subnet> next = free_egress_subnet(pool_, &others);
  if (!next) return;
  spdlog::info("mesh: docker_gwbridge gets another subnet from={} to={}", now.text(), next->text());
  subnet_ = *next;
}

}  // namespace skein::mesh
