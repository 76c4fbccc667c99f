#include "runtime/containers/standalone/standing_sandboxes.h"

#include <algorithm>

#include "actors/plan/network/task_sandbox.h"
#include "runtime/containers/endpoint_options.h"
#include "runtime/containers/standalone_containers.h"
#include "runtime/containers/standalone_links.h"

namespace skein {
namespace {

constexpr std::size_t kShortId = 12;

// Alias -> container.
std::vector<Label> link_names(const AssignedTask& task) {
  std::vector<Label> names;
  for (const ContainerLink& link : links_of(task)) {
    Label& each = names.emplace_back();
    each.set_key(link.alias);
    each.set_value(link.container);
  }
  return names;
}

}  // namespace

bool has_sandbox(const AssignedTask& task) { return !is_on(task, kHostNetwork) && network_owner(task).empty(); }

WantedSandbox standalone_sandbox(const AssignedTask& task, const std::string& container_id) {
  WantedSandbox wanted = plan::task_sandbox(task);
  wanted.networks.clear();
  for (const TaskNetwork& network : task.networks())
    if (network.network_id() != kNoNetwork) wanted.networks.push_back(network);
  const bool on_the_swarms = std::any_of(wanted.networks.begin(), wanted.networks.end(),
                                         [](const auto& one) { return is_network_of_swarm(one.network_id()); });
  wanted.egress = on_the_swarms || (wanted.networks.empty() && is_on_bridge(task));
  wanted.serving = true;
  wanted.names = {task.service_name()};
  if (!container_id.empty()) wanted.names.push_back(container_id.substr(0, kShortId));
  if (const std::string& host = task.spec().container().hostname(); !host.empty()) wanted.names.push_back(host);
  wanted.links = link_names(task);
  for (const TaskNetwork& network : wanted.networks)
    if (const auto options = endpoint_options(task, network.network_id()); !options.empty())
      if (const auto settings = interface_settings(options)) wanted.interfaces[network.network_id()] = *settings;
  return wanted;
}

std::vector<WantedSandbox> standing_sandboxes(const ContainerDirectory& containers) {
  std::vector<WantedSandbox> standing;
  for (const ContainerRecord& container : containers.list()) {
    if (!container.prepared || !has_sandbox(*container.task)) continue;
    const bool standalone = is_standalone(container);
    standing.push_back(standalone ? standalone_sandbox(*container.task, container.id)
                                  : plan::task_sandbox(*container.task));
    standing.back().serving = standalone || container.running;
  }
  std::sort(standing.begin(), standing.end(), [](const auto& a, const auto& b) { return a.task < b.task; });
  return standing;
}

AttachedContainer attached_container(const AssignedTask& task) {
  AttachedContainer attached;
  attached.set_id(task.id());
  attached.set_name(task.service_name());
  for (const TaskNetwork& network : task.networks())
    if (is_network_of_swarm(network.network_id())) *attached.add_networks() = network;
  return attached;
}

std::vector<AttachedContainer> standing_attachments(const ContainerDirectory& containers) {
  std::vector<AttachedContainer> standing;
  for (const ContainerRecord& container : containers.list()) {
    if (!is_standalone(container)) continue;
    AttachedContainer attached = attached_container(*container.task);
    if (!attached.networks().empty()) standing.push_back(std::move(attached));
  }
  return standing;
}

}  // namespace skein
