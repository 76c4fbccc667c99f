#include "actors/plan/network/task_sandbox.h"

#include "events/domain/network.h"

namespace skein::plan {

WantedSandbox task_sandbox(const AssignedTask& task) {
  WantedSandbox wanted;
  wanted.task = TaskId{task.id()};
  for (const Label& sysctl : task.spec().container().sysctls())
    if (sysctl.key().rfind("net.", 0) == 0) wanted.sysctls.push_back(sysctl);
  wanted.ports.assign(task.endpoint().ports().begin(), task.endpoint().ports().end());
  for (const TaskNetwork& network : task.networks())  // each has a leg on the node's own bridge anyway
    if (network.network_id() != network::kBridge) wanted.networks.push_back(network);
  wanted.node_networks.assign(task.node_networks().begin(), task.node_networks().end());
  wanted.egress = !task.is_isolated();
  wanted.dns = task.spec().container().dns();
  wanted.since = task.index();
  return wanted;
}

void set_chosen_addresses(const std::vector<TaskNetwork>& chosen, AssignedTask& task) {
  for (const TaskNetwork& one : chosen)
    for (TaskNetwork& network : *task.mutable_networks())
      if (network.network_id() == one.network_id()) *network.mutable_addresses() = one.addresses();
}

void set_chosen_ports(const std::vector<PortConfig>& granted, AssignedTask& task) {
  auto next = granted.begin();  // they are in the order of the task's ports
  for (PortConfig& port : *task.mutable_endpoint()->mutable_ports()) {
    if (port.publish_mode() != PortConfig::HOST) continue;
    if (next == granted.end()) return;
    if (next->target_port() == port.target_port() && next->protocol() == port.protocol())
      port.set_published_port((next++)->published_port());
  }
}

}  // namespace skein::plan
