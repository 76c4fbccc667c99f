#include "runtime/containers/standalone/standalone_sandboxes.h"

#include <algorithm>

#include "actors/plan/network/task_sandbox.h"
#include "netmesh/plan/interfaces.h"
#include "netmesh/plan/names.h"
#include "runtime/containers/endpoint_options.h"
#include "runtime/containers/networks/network_choice.h"

namespace skein {
namespace {

constexpr std::size_t kShortId = 12;

}  // namespace

bool has_sandbox(const StandaloneSpec& spec) {
  return !is_on(spec.common, kHostNetwork) && network_owner(spec.common).empty();
}

WantedSandbox standalone_sandbox(const StandaloneSpec& spec, const std::string& container_id) {
  WantedSandbox wanted = plan::task_sandbox(spec.common);
  wanted.networks.clear();
  for (const TaskNetwork& network : spec.common.networks())
    if (network.network_id() != kNoNetwork) wanted.networks.push_back(network);
  const bool is_in_swarm =
      std::ranges::any_of(wanted.networks, [](const auto& one) { return is_network_of_swarm(one.network_id()); });
  wanted.egress = is_in_swarm || (wanted.networks.empty() && wants_bridge(spec));
  wanted.serving = true;
  wanted.names = {spec.name, container_id.substr(0, kShortId)};
  if (const std::string& host = spec.common.spec().container().hostname(); !host.empty()) wanted.names.push_back(host);
  for (const ContainerLink& link : spec.links) {
    Label& name = wanted.links.emplace_back();
    name.set_key(link.alias);
    name.set_value(link.container);
  }
  for (const TaskNetwork& network : wanted.networks)
    if (const auto options = endpoint_options(&spec, network.network_id()); !options.empty())
      if (const auto settings = interface_settings(options)) wanted.interfaces[network.network_id()] = *settings;
  for (const auto& [network, name] : spec.interface_names) wanted.interfaces[network].name = name;
  return wanted;
}

Result<void> keep_interface_names(const ContainerRecord& container, StandaloneSpec& spec) {
  spec.interface_names.clear();
  if (!container.prepared) return {};
  const WantedSandbox before = standalone_sandbox(*container.standalone, container.id);
  const WantedSandbox after = standalone_sandbox(spec, container.id);
  const auto keep = [&](const std::string& network, std::size_t number) {
    if (mesh::settings_for(after, network).name.empty())
      spec.interface_names[network] = mesh::interface_name(before, number);
  };
  bool has_egress = !container.address.empty();
  for (std::size_t number = 0; number < before.networks.size(); ++number) {
    const TaskNetwork& network = before.networks[number];
    if (is_on(spec.common, network.network_id())) keep(network.network_id(), number);
    has_egress = has_egress && std::ranges::count(network.addresses(), container.address, without_length) == 0;
  }
  if (has_egress && after.egress) keep(mesh::kBridgeNetworkName, before.networks.size());
  for (const auto& [network, chosen] : after.interfaces)
    if (std::ranges::count(spec.interface_names, chosen.name, &std::pair<const std::string, std::string>::second) > 0)
      return Refusal{Errc::conflict, "container " + container.name + " already has an interface " + chosen.name};
  return {};
}

std::vector<WantedSandbox> standalone_sandboxes(const ContainerDirectory& containers) {
  std::vector<WantedSandbox> sandboxes;
  for (const ContainerRecord& container : containers.list())
    if (is_standalone(container) && container.prepared && has_sandbox(*container.standalone))
      sandboxes.push_back(standalone_sandbox(*container.standalone, container.id));
  return sandboxes;
}

AttachedContainer attached_container(const StandaloneSpec& spec) {
  AttachedContainer attached;
  attached.set_id(spec.common.id());
  attached.set_name(spec.name);
  for (const TaskNetwork& network : spec.common.networks())
    if (is_network_of_swarm(network.network_id())) *attached.add_networks() = network;
  return attached;
}

AttachedContainer with_own_names(const StandaloneSpec& spec, const std::string& container_id) {
  AttachedContainer attached = attached_container(spec);
  for (TaskNetwork& network : *attached.mutable_networks())
    for (const std::string& name : {container_id.substr(0, kShortId), spec.common.spec().container().hostname()})
      if (!name.empty() && std::ranges::count(network.aliases(), name) == 0) network.add_aliases(name);
  return attached;
}

AttachedContainer without_aliases(AttachedContainer container) {
  for (TaskNetwork& network : *container.mutable_networks()) network.clear_aliases();
  return container;
}

std::vector<AttachedContainer> attached_containers(const ContainerDirectory& containers) {
  std::vector<AttachedContainer> all;
  for (const ContainerRecord& container : containers.list()) {
    if (!is_standalone(container)) continue;
    AttachedContainer attached = with_own_names(*container.standalone, container.id);
    if (!container.prepared) attached = without_aliases(std::move(attached));
    if (!attached.networks().empty()) all.push_back(std::move(attached));
  }
  return all;
}

std::vector<NetworkAddress> node_addresses(const StandaloneSpec& spec) {
  std::vector<NetworkAddress> addresses;
  for (const TaskNetwork& network : spec.common.networks())
    if (is_network_of_node(network.network_id()))
      for (const std::string& address : network.addresses())
        addresses.push_back({network.network_id(), without_length(address)});
  return addresses;
}

}  // namespace skein
