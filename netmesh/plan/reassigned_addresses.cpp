#include "netmesh/plan/reassigned_addresses.h"

#include <string_view>
#include <unordered_map>

#include "netmesh/plan/names.h"
#include "netmesh/plan/network_index.h"

namespace skein::mesh {

void add_reassigned_addresses(const ChangedTasks& changed, AddressesBySpace& found) {
  std::unordered_map<std::string_view, std::unordered_map<std::string_view, std::string_view>> by_network;
  for (const auto& [before, after] : changed) {
    if (before == nullptr) continue;
    for (const TaskNetwork& network : before->networks())
      if (!network.addresses().empty()) by_network[network.network_id()].emplace(network.addresses(0), before->id());
  }
  for (const auto& [before, after] : changed) {
    if (after == nullptr) continue;
    for (const TaskNetwork& network : after->networks()) {
      const auto& holders = by_network[network.network_id()];
      const auto former = network.addresses().empty() ? holders.end() : holders.find(network.addresses(0));
      if (former != holders.end() && former->second != after->id())
        found[overlay_space(network.network_id())].insert(address_in(network.addresses(0)));
    }
  }
}

}  // namespace skein::mesh
