#include "netmesh/plan/taken_ports.h"

#include <fmt/format.h>

#include "netmesh/plan/names.h"
#include "netmesh/plan/rules/node_rules.h"

namespace skein::mesh {
namespace {

// Erases the port on every address.
void erase_number(const PortKey& key, std::set<PortKey>& ports) {
  auto at = ports.lower_bound({key.protocol, key.number});
  while (at != ports.end() && has_same_number(*at, key)) at = ports.erase(at);
}

}  // namespace

std::set<PortKey> taken_ports(const Seen& seen) {
  std::set<PortKey> taken = seen.listening;
  const RuleSet& ours = seen.spaces.at(kNodeSpace).rules;
  std::erase_if(taken, [&ours](const PortKey& port) { return has_port_number(ours, port); });
  return taken;
}

void leave_taken_ports(std::set<PortKey> taken, const Memory& memory, BackendsByPort& ports,
                       std::vector<std::string>& problems) {
  for (const auto& [task, allocation] : memory.allocations)
    for (const HostPort& port : allocation.host_ports) erase_number(port.published, taken);
  for (const PortKey& port : taken) {
    auto at = ports.lower_bound({port.protocol, port.number});
    if (at == ports.end() || !has_same_number(at->first, port)) continue;
    problems.push_back(fmt::format("published port {}: address already in use: a program on this node listens on it",
                                   text(at->first)));
    while (at != ports.end() && has_same_number(at->first, port)) at = ports.erase(at);
  }
}

}  // namespace skein::mesh
