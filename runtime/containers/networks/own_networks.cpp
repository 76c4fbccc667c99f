// The functions of SwarmNode for networks of this node only: lists them for `docker network`, creates and removes them.
#include <net/if.h>
#include <openssl/sha.h>
#include <spdlog/spdlog.h>

#include <thread>

#include "events/base/text_encoding.h"
#include "netmesh/plan/bridge_networks.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/swarm/swarm_node.h"

namespace skein {
namespace {

constexpr int kBridgeLooks = 200;
constexpr std::chrono::milliseconds kBridgeLookEvery{10};

std::string hex_id(const std::string& text) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest);
  return hex({reinterpret_cast<const char*>(digest), sizeof digest});
}

// The network in the form of `network ls` and inspect.
LocalNetwork shown(const Network& network, const std::string& id) {
  LocalNetwork out{id, network.spec().name(), network.spec().driver(), "", "", network.created_at_ns(), network};
  if (network.ipam().empty()) return out;
  out.subnet = network.ipam(0).subnet();
  out.gateway = network.ipam(0).gateway();
  return out;
}

}  // namespace

std::vector<LocalNetwork> SwarmNode::local_networks() const {
  const std::string& id = parts_.facts.id;
  std::vector<LocalNetwork> networks = {{hex_id(id + "/host"), "host", "host", "", "", 0},
                                        {hex_id(id + "/none"), "none", "null", "", "", 0}};
  const Network usual = parts_.networks.default_bridge();
  networks.push_back(shown(usual, hex_id(id + "/bridge")));
  for (const Network& network : parts_.networks.all())
    if (network.id() != usual.id() && is_network_of_node(network.id()))
      networks.push_back(shown(network, network.id()));
  const Result<BridgeInfo> bridge = parts_.plane.bridge();
  if (bridge && membership())  // through which tasks reach other machines
    networks.push_back({hex_id(id + "/gwbridge"), bridge->name, "bridge", bridge->subnet, bridge->gateway, 0});
  return networks;
}

void SwarmNode::apply_networks() {
  if (const auto here = membership()) return here->system().apply_networks();
  if (Result<NetworkSeen> seen = parts_.plane.apply(standing()); !seen)
    spdlog::warn("mesh: cannot change networks error={:?}", seen.refusal().text);
}

// In a swarm, the mesh's thread creates the bridge. This waits for it, because the caller may use the bridge at once.
Result<std::string> SwarmNode::create_network(const NetworkSpec& spec) {
  const std::lock_guard changing{changing_};
  const Result<Network> made = parts_.networks.create(spec);
  if (!made) return made.refusal();
  apply_networks();
  if (!mesh::is_bridge(*made) || is_config_only(*made)) return made->id();
  const std::string link = mesh::bridge_link_of(*made);
  for (int look = 0; look < kBridgeLooks && ::if_nametoindex(link.c_str()) == 0; ++look)
    std::this_thread::sleep_for(kBridgeLookEvery);
  return made->id();
}

Result<void> SwarmNode::remove_network(const std::string& id) {
  const std::lock_guard changing{changing_};
  if (Result<void> removed = parts_.networks.remove(id); !removed) return removed;
  apply_networks();
  return {};
}

std::vector<Network> SwarmNode::node_networks_of(const TaskId& container) const {
  const auto here = membership();
  return here ? here->system().node_networks_of(container) : std::vector<Network>{};
}

std::vector<NetworkPtr> SwarmNode::carried_networks() const {
  const auto here = membership();
  const std::shared_ptr<const NetworkState> state = here ? here->system().networks() : nullptr;
  std::vector<NetworkPtr> carried;
  for (Network& network : parts_.networks.all())
    if (!is_network_of_node(network.id())) carried.push_back(std::make_shared<const Network>(std::move(network)));
  if (!state) return carried;
  for (const Network& network : state->networks()) carried.emplace_back(state, &network);
  return carried;
}

}  // namespace skein
