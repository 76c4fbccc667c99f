#include "netmesh/plan/reassigned_addresses.h"

#include <string_view>
#include <unordered_map>
#include <vector>

#include "netmesh/plan/names.h"
#include "netmesh/plan/network_index.h"

namespace skein::mesh {

void add_reassigned_addresses(const MeshTaskTable& before, const MeshTaskTable& after, AddressesBySpace& found) {
  const std::vector<ChangedMeshTask> changed = after.changes_since(before);
  std::unordered_map<std::string, std::map<Ipv4, std::string_view>> by_network;
  MeshTask unpacked;
  for (const auto& [old, task] : changed) {
    if (!old) continue;
    for (const TaskNetwork& network : old->unpack(unpacked).networks())
      if (const Ipv4 address = first_address(network); !address.none())
        by_network[network.network_id()].emplace(address, old->id());
  }
  for (const auto& [old, task] : changed) {
    if (!task) continue;
    for (const TaskNetwork& network : task->unpack(unpacked).networks()) {
      const auto& holders = by_network[network.network_id()];
      const auto former = holders.find(first_address(network));
      if (former != holders.end() && former->second != task->id())
        found[overlay_space(network.network_id())].insert(former->first);
    }
  }
}

}  // namespace skein::mesh
