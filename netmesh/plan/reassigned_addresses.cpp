#include "netmesh/plan/reassigned_addresses.h"

#include <algorithm>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "netmesh/plan/names.h"
#include "netmesh/plan/network_index.h"

namespace skein::mesh {
namespace {

bool has_same_addresses(const MeshTask& one, const MeshTask& other) {
  return std::ranges::equal(one.networks(), other.networks(), [](const TaskNetwork& a, const TaskNetwork& b) {
    return a.network_id() == b.network_id() && std::ranges::equal(a.addresses(), b.addresses());
  });
}

// Those of `some` that `others` lacks, or has with other addresses. If the tasks are not sorted by id, further ones.
std::vector<const MeshTask*> differing_tasks(const NetworkState& some, const NetworkState& others) {
  std::vector<const MeshTask*> differing;
  auto other = others.tasks().begin();
  for (const MeshTask& task : some.tasks()) {
    while (other != others.tasks().end() && other->id() < task.id()) ++other;
    if (other == others.tasks().end() || other->id() != task.id() || !has_same_addresses(task, *other))
      differing.push_back(&task);
  }
  return differing;
}

}  // namespace

void add_reassigned_addresses(const NetworkState& before, const NetworkState& after, AddressesBySpace& found) {
  std::unordered_map<std::string_view, std::unordered_map<std::string_view, std::string_view>> by_network;
  for (const MeshTask* task : differing_tasks(before, after))
    for (const TaskNetwork& network : task->networks())
      if (!network.addresses().empty()) by_network[network.network_id()].emplace(network.addresses(0), task->id());
  if (by_network.empty()) return;
  for (const MeshTask& task : after.tasks())
    for (const TaskNetwork& network : task.networks()) {
      const auto& holders = by_network[network.network_id()];
      const auto former = network.addresses().empty() ? holders.end() : holders.find(network.addresses(0));
      if (former != holders.end() && former->second != task.id())
        found[overlay_space(network.network_id())].insert(address_in(network.addresses(0)));
    }
}

}  // namespace skein::mesh
