#include "netmesh/plan/reassigned_addresses.h"

#include <string_view>
#include <unordered_map>

#include "netmesh/plan/names.h"
#include "netmesh/plan/network_index.h"

namespace skein::mesh {

void add_reassigned_addresses(const NetworkState& before, const NetworkState& after, AddressesBySpace& found) {
  std::unordered_map<std::string_view, std::unordered_map<std::string_view, std::string_view>> by_network;
  for (const MeshTask& task : before.tasks())
    for (const TaskNetwork& network : task.networks())
      if (!network.addresses().empty()) by_network[network.network_id()].emplace(network.addresses(0), task.id());
  for (const MeshTask& task : after.tasks())
    for (const TaskNetwork& network : task.networks()) {
      const auto& holders = by_network[network.network_id()];
      const auto former = network.addresses().empty() ? holders.end() : holders.find(network.addresses(0));
      if (former != holders.end() && former->second != task.id())
        found[overlay_space(network.network_id())].insert(address_in(network.addresses(0)));
    }
}

}  // namespace skein::mesh
