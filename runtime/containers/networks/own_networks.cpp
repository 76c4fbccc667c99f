#include "runtime/containers/networks/own_networks.h"

#include <spdlog/spdlog.h>

#include "actors/plan/network/swarm_networks.h"
#include "events/base/text_encoding.h"
#include "events/store/chain.h"
#include "runtime/containers/standalone_spec.h"

namespace skein {
namespace {

std::string hex_id(const std::string& text) { return hex(view(sha256(text))); }

// The network in the form of `network ls` and inspect.
LocalNetwork shown(const Network& network, const std::string& id) {
  LocalNetwork out{id, network.spec().name(), network.spec().driver(), "", "", network.created_at_ns(), network};
  if (network.ipam().empty()) return out;
  out.subnet = network.ipam(0).subnet();
  out.gateway = network.ipam(0).gateway();
  return out;
}

}  // namespace

std::vector<LocalNetwork> OwnNetworks::local_networks() const {
  const std::string& id = engine_id_;
  std::vector<LocalNetwork> networks = {{hex_id(id + "/host"), "host", "host", "", "", 0},
                                        {hex_id(id + "/none"), "none", "null", "", "", 0}};
  const Network usual = networks_.default_bridge();
  networks.push_back(shown(usual, hex_id(id + "/bridge")));
  for (const Network& network : networks_.all())
    if (network.id() != usual.id() && is_network_of_node(network.id()))
      networks.push_back(shown(network, network.id()));
  const Result<BridgeInfo> bridge = plane_.bridge();
  if (bridge && actors_.is_in_swarm())  // through which tasks reach other machines
    networks.push_back({hex_id(id + "/gwbridge"), bridge->name, "bridge", bridge->subnet, bridge->gateway, 0});
  return networks;
}

void OwnNetworks::apply() {
  if (const Result<void> applied = actors_.apply_networks(); !applied)
    spdlog::warn("mesh: cannot change networks error={:?}", applied.refusal().text);
}

Result<std::string> OwnNetworks::create_network(const NetworkSpec& spec) {
  const Result<Network> made = networks_.create(spec);
  if (!made) return made.refusal();
  apply();
  return made->id();
}

Result<void> OwnNetworks::remove_network(const std::string& id) {
  const ResourceLock lock = actors_.engine().lock_unused({NodeResource::Kind::network, id});
  if (!lock.held) return Refusal{Errc::in_use, "network " + id + " has active endpoints"};
  if (Result<void> removed = networks_.remove(id); !removed) return removed;
  apply();
  return {};
}

std::vector<std::shared_ptr<const Network>> OwnNetworks::carried_networks() const {
  const std::shared_ptr<const SwarmNetworks> state = actors_.swarm_networks();
  std::vector<std::shared_ptr<const Network>> carried;
  for (Network& network : networks_.all())
    if (!is_network_of_node(network.id())) carried.push_back(std::make_shared<const Network>(std::move(network)));
  if (!state) return carried;
  for (const Network& network : state->networks()) carried.emplace_back(state, &network);
  return carried;
}

}  // namespace skein
