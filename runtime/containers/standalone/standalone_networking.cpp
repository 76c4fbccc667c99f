#include "runtime/containers/standalone/standalone_networking.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "actors/plan/network/swarm_networks.h"
#include "actors/plan/network/task_sandbox.h"
#include "netmesh/plan/bridge_networks.h"
#include "runtime/containers/endpoint_options.h"
#include "runtime/containers/files/root_fs.h"
#include "runtime/containers/networks/network_choice.h"
#include "runtime/containers/standalone/container_links.h"
#include "runtime/containers/standalone/standalone_sandboxes.h"

namespace skein {
namespace {

// Applies the network's default address to published ports without an address.
void bind_ports(const Network& network, AssignedTask& task) {
  for (const Label& option : network.spec().driver_options()) {
    if (option.key() != "com.docker.network.bridge.host_binding_ipv4" || option.value() == "0.0.0.0") continue;
    for (PortConfig& port : *task.mutable_endpoint()->mutable_ports())
      if (port.host_ip().empty()) port.set_host_ip(option.value());
  }
}

// From the network's name to its id.
void move_endpoint_options(const std::string& typed, const std::string& id, StandaloneSpec& spec) {
  const nlohmann::json options = endpoint_options(&spec, typed);
  if (typed == id || options.empty()) return;
  set_endpoint_options(spec, typed, {});
  set_endpoint_options(spec, id, options);
}

// A worker does not know the ids of all networks, so a container can be connected to one twice, by name and by id.
void drop_repeated_networks(AssignedTask& task) {
  std::set<std::string> seen;
  auto& networks = *task.mutable_networks();
  const auto is_repeated = [&](const TaskNetwork& each) { return !seen.insert(each.network_id()).second; };
  networks.erase(std::remove_if(networks.begin(), networks.end(), is_repeated), networks.end());
}

// After its node has joined again, another container or task may have got them. `state` null: not known yet.
bool has_its_addresses(const AttachedContainer& container, const SwarmNetworks* state) {
  if (std::ranges::any_of(container.networks(), [](const auto& one) { return one.addresses().empty(); })) return false;
  if (state == nullptr) return true;
  const MeshTaskPtr known = state->tasks().find(container.id());
  const auto is_same = [](const TaskNetwork& a, const TaskNetwork& b) {
    return std::ranges::equal(a.addresses(), b.addresses());
  };
  MeshTask unpacked;
  return known && std::ranges::equal(known->unpack(unpacked).networks(), container.networks(), is_same);
}

bool is_internal(const std::string& network_id, const SwarmNetworks* state) {
  return state != nullptr && std::ranges::any_of(state->networks(), [&](const Network& network) {
           return network.id() == network_id && network.spec().internal();
         });
}

}  // namespace

Result<void> StandaloneNetworking::resolve(StandaloneSpec& spec) const {
  for (TaskNetwork& each : *spec.common.mutable_networks()) {
    const std::string typed = each.network_id();
    if (typed == kHostNetwork || typed == kNoNetwork) continue;
    if (typed.starts_with(kContainerNetwork)) {
      const auto owner = executor_.directory().find(typed.substr(kContainerNetwork.size()));
      if (!owner) return Refusal{Errc::invalid, owner.refusal().text};  // after a 404 the client would pull the image
      each.set_network_id(std::string{kContainerNetwork} + owner->id);
      continue;
    }
    const auto network = networks_.find(typed);
    if (!network && network.refusal().code != Errc::not_found) return network.refusal();
    if (network && is_config_only(*network))
      return Refusal{Errc::forbidden, "cannot create endpoint on configuration-only network"};
    if (!network || network->id() == typed) continue;
    each.set_network_id(network->id());
    move_endpoint_options(typed, network->id(), spec);
  }
  return check_endpoint_options(spec);
}

// A container that is started again still has its addresses.
Result<void> StandaloneNetworking::join_swarm(StandaloneSpec& spec, const AttachedContainer& wanted) {
  AssignedTask& task = spec.common;
  if (wanted.networks().empty()) return {};
  if (has_its_addresses(wanted, actors_.swarm_networks().get())) {
    actors_.set_aliases(wanted);
    return {};
  }
  const Result<std::vector<TaskNetwork>> joined = actors_.join_networks(wanted);
  if (!joined) return joined.refusal();
  auto next = joined->begin();
  for (TaskNetwork& each : *task.mutable_networks()) {
    if (!is_network_of_swarm(each.network_id()) || next == joined->end()) continue;
    const std::string typed = each.network_id();
    TaskNetwork given = *next++;
    *given.mutable_aliases() = each.aliases();
    if (given.addresses().empty()) {  // this node chooses them
      *given.mutable_chosen() = each.chosen();
      given.set_mac(each.mac());
    }
    each = std::move(given);
    move_endpoint_options(typed, each.network_id(), spec);
  }
  drop_repeated_networks(task);
  const std::vector<Network> of_nodes = actors_.node_networks_of(TaskId{task.id()});
  task.mutable_node_networks()->Assign(of_nodes.begin(), of_nodes.end());
  return {};
}

Result<void> StandaloneNetworking::join_node(StandaloneSpec& spec, const std::string& container_id) {
  AssignedTask& task = spec.common;
  if (wants_bridge(spec) && task.networks().empty()) task.add_networks()->set_network_id(std::string{kBridgeNetwork});
  std::vector<std::pair<TaskNetwork*, Network>> joined;
  for (TaskNetwork& each : *task.mutable_networks()) {
    if (!is_network_of_node(each.network_id())) continue;
    if (each.network_id() != kBridgeNetwork)  // which is never removed
      actors_.engine().use({NodeResource::Kind::network, each.network_id()}, container_id);
    Result<Network> network = networks_.find(each.network_id());
    if (!network) return network.refusal();
    bind_ports(*network, task);
    joined.emplace_back(&each, *std::move(network));
  }
  const auto choose = [&](const TakenAddresses& taken) -> Result<std::vector<NetworkAddress>> {
    for (const auto& [attachment, network] : joined)
      if (auto chosen = choose_addresses(network, taken(network.id()), *attachment); !chosen) return chosen.refusal();
    return node_addresses(spec);
  };
  return actors_.engine().claim_addresses(container_id, choose);
}

// The node may not know that an overlay is internal until the container is attached, so that is checked twice.
Result<SandboxSeen> StandaloneNetworking::attach_sandbox(StandaloneSpec& spec, const std::string& container_id) {
  AssignedTask& task = spec.common;
  const auto keeps_ports = [&] { return task.endpoint().ports().empty() || has_bridge(task); };
  if (keeps_ports()) {
    Result<SandboxSeen> sandbox = actors_.attach(standalone_sandbox(spec, container_id));
    if (keeps_ports()) return sandbox;
  }
  spdlog::warn("containers: published ports are ignored, use the container's own address container={:?}", spec.name);
  task.mutable_endpoint()->clear_ports();
  return actors_.attach(standalone_sandbox(spec, container_id));
}

// Published ports need a bridge network that is not internal, or docker_gwbridge. As with Docker, an overlay gives the
// latter only if no macvlan or ipvlan network has the default route.
bool StandaloneNetworking::has_bridge(const AssignedTask& task) const {
  bool has_overlay = false, has_lan = false;
  for (const TaskNetwork& each : task.networks()) {
    const std::string& id = each.network_id();
    if (id == kNoNetwork || is_internal(id, actors_.swarm_networks().get())) continue;
    const Result<Network> network = networks_.find(id);
    if (network && network->spec().internal()) continue;
    if (network && mesh::is_bridge(*network)) return true;
    (network ? has_lan : has_overlay) = true;
  }
  return has_overlay && !has_lan;
}

Result<PrepareRequest> StandaloneNetworking::join(StandaloneSpec spec) {
  if (Result<void> joined = join_swarm(spec, without_aliases(attached_container(spec))); !joined)
    return joined.refusal();
  PrepareRequest request;
  set_spec(request, std::move(spec));
  return request;
}

// Also shares the owner's /etc/hosts, resolver settings and host name.
Result<PrepareRequest> StandaloneNetworking::share(StandaloneSpec spec, const std::string& owner) const {
  const auto other = executor_.directory().find(owner);
  if (!other || !other->running)
    return Refusal{Errc::conflict, "cannot join network of a non running container: " + owner};
  PrepareRequest request;
  if (!is_on(*other->task, kHostNetwork)) request.netns_path = "/proc/" + std::to_string(other->pid) + "/ns/net";
  if (const auto files = executor_.live().files(other->id)) {
    request.hosts = read_in_root(files->path(), "/etc/hosts").value_or("");
    request.resolv_conf = read_in_root(files->path(), "/etc/resolv.conf").value_or("");
  }
  spec.common.mutable_spec()->mutable_container()->set_hostname(other->hostname);
  set_spec(request, std::move(spec));
  return request;
}

Result<void> StandaloneNetworking::link(PrepareRequest& request) const {
  if (!wants_bridge(*request.standalone)) return {};
  for (const ContainerLink& link : request.standalone->links) {
    const auto linked = link_on_bridge(executor_.directory(), link, request.standalone->name);
    if (!linked) return linked.refusal();
    request.linked_hosts.push_back(linked->hosts_line);
    request.linked_env.insert(request.linked_env.end(), linked->env.begin(), linked->env.end());
  }
  return {};
}

Result<PrepareRequest> StandaloneNetworking::attach(StandaloneSpec spec, const std::string& container_id) {
  AssignedTask& task = spec.common;
  if (const std::string owner = network_owner(task); !owner.empty()) return share(std::move(spec), owner);
  PrepareRequest request;
  if (has_sandbox(spec)) {
    if (Result<void> joined = join_swarm(spec, with_own_names(spec, container_id)); !joined) return joined.refusal();
    if (Result<void> joined = join_node(spec, container_id); !joined) return joined.refusal();
    const Result<SandboxSeen> sandbox = attach_sandbox(spec, container_id);
    if (!sandbox) return sandbox.refusal();
    if (!sandbox->refused.empty()) return Refusal{Errc::fault, sandbox->refused};
    if (static_cast<int>(sandbox->host_ports.size()) != task.endpoint().ports_size()) {
      return Refusal{Errc::fault, "driver failed programming external connectivity on endpoint " + spec.name +
                                      ": the ports could not be published"};
    }
    task.mutable_endpoint()->mutable_ports()->Assign(sandbox->host_ports.begin(), sandbox->host_ports.end());
    plan::set_chosen_addresses(sandbox->chosen, task);
    request.netns_path = sandbox->netns_path;
    request.address = sandbox->address;
  }
  set_spec(request, std::move(spec));
  return request;
}

void StandaloneNetworking::claim_recorded(const ContainerRecord& container) {
  if (!container.prepared) return;
  std::vector<NetworkAddress> addresses = node_addresses(*container.standalone);
  for (const NetworkAddress& address : addresses)
    actors_.engine().use({NodeResource::Kind::network, address.network}, container.id);
  actors_.engine().set_addresses(container.id, std::move(addresses));
}

void StandaloneNetworking::attach_recorded(const ContainerRecord& container) {
  if (container.prepared && has_sandbox(*container.standalone))
    (void)actors_.attach(standalone_sandbox(*container.standalone, container.id));  // the mesh logs what fails
}

// The sandbox goes first, so that the mesh never has two with one address.
void StandaloneNetworking::release(const ContainerRecord& container) {
  actors_.detach(TaskId{container.task_id});
  actors_.engine().set_addresses(container.id, {});
  actors_.set_aliases(without_aliases(attached_container(*container.standalone)));
}

void StandaloneNetworking::leave(const StandaloneSpec& spec) {
  AttachedContainer left = attached_container(spec);
  if (left.networks().empty()) return;
  left.clear_networks();
  if (const auto gone = actors_.join_networks(left); !gone)
    spdlog::warn("containers: cannot disconnect container from its networks container={:?} error={:?}", spec.name,
                 gone.refusal().text);
  actors_.leave_networks(TaskId{spec.common.id()});
}

}  // namespace skein
