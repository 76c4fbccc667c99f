#include "netmesh/plan/task_groups.h"

#include <fmt/format.h>
#include <xxhash.h>

#include "netmesh/plan/network_index.h"

namespace skein::mesh {
namespace {

Ipv4 first_address(const TaskNetwork& attachment) {
  return attachment.addresses().empty() ? Ipv4{} : address_in(attachment.addresses(0));
}

std::pair<std::uint64_t, std::uint64_t> digest_of(const std::vector<OverlayTask>& tasks) {
  std::string bytes;
  for (const OverlayTask& task : tasks) {
    task.task->AppendPartialToString(&bytes);
    bytes += (task.serves ? 'T' : 't') + std::to_string(bytes.size());
  }
  const XXH128_hash_t hash = XXH3_128bits(bytes.data(), bytes.size());
  return {hash.high64, hash.low64};
}

}  // namespace

const TaskGroup* NetworkTasks::group_of(const std::string& service) const {
  const auto found = groups_.find(service);
  return found == groups_.end() || found->second->tasks.empty() ? nullptr : found->second.get();
}

const MeshTask* NetworkTasks::holder_of(Ipv4 address) const {
  const auto first = claims_.lower_bound({address, {}});
  return first != claims_.end() && first->first.first == address ? first->second : nullptr;
}

const NetworkTasks& TaskGroups::on(const std::string& network) const {
  static const NetworkTasks none{};
  const auto found = networks_.find(network);
  return found == networks_.end() ? none : found->second;
}

void TaskGroups::put(const MeshTask& task) {
  erase(task.id());
  const auto own = std::make_shared<const MeshTask>(task);
  tasks_.emplace(own->id(), own);
  for (const TaskNetwork& attachment : own->networks()) {
    const NetworkTasks::Claim claim{first_address(attachment), own->id()};
    if (claim.first.none()) continue;
    NetworkTasks& network = networks_[attachment.network_id()];
    network.claims_.emplace(claim, own.get());
    network.members_[own->service_id()].emplace(claim, NetworkTasks::Member{own, &attachment});
  }
  mark_stale(*own);
}

void TaskGroups::erase(const std::string& id) {
  const auto gone = tasks_.extract(id);
  if (gone.empty()) return;
  const MeshTask& task = *gone.mapped();
  mark_stale(task);
  for (const TaskNetwork& attachment : task.networks()) {
    const NetworkTasks::Claim claim{first_address(attachment), task.id()};
    if (claim.first.none()) continue;
    NetworkTasks& network = networks_.at(attachment.network_id());
    network.claims_.erase(claim);
    network.members_.at(task.service_id()).erase(claim);
  }
}

// Also the groups of other tasks with its addresses, because only one task gets each.
void TaskGroups::mark_stale(const MeshTask& task) {
  for (const TaskNetwork& attachment : task.networks()) {
    const Ipv4 address = first_address(attachment);
    const auto& claims = on(attachment.network_id()).claims_;
    for (auto each = claims.lower_bound({address, {}}); each != claims.end() && each->first.first == address; ++each)
      stale_.emplace(attachment.network_id(), each->second->service_id());
  }
}

void TaskGroups::mark_moved(const TaskPlaces& places) {
  if (places.node != places_.node || places.nodes != places_.nodes) {
    for (const auto& [id, network] : networks_)
      for (const auto& [service, members] : network.members_) stale_.emplace(id, service);
    return;
  }
  const auto mark_differing = [this](const TaskPlaces& some, const TaskPlaces& others) {
    for (const auto& [id, serves] : some.local) {
      const auto other = others.local.find(id);
      if (other != others.local.end() && other->second == serves) continue;
      if (const auto task = tasks_.find(id); task != tasks_.end()) mark_stale(*task->second);
    }
  };
  mark_differing(places, places_);
  mark_differing(places_, places);
}

std::shared_ptr<const TaskGroup> TaskGroups::make_group(const NetworkTasks& network, const std::string& service) const {
  const auto group = std::make_shared<TaskGroup>();
  for (const auto& [claim, member] : network.members_.at(service)) {
    const MeshTask& task = *member.task;
    const Ipv4 address = claim.first;
    if (const MeshTask* holder = network.holder_of(address); holder != &task) {
      group->conflicts.push_back(
          fmt::format("task {} has the address {} of task {}", task.id(), address.text(), holder->id()));
      continue;
    }
    const auto here = places_.local.find(task.id());
    const auto home = places_.nodes.find(task.node_id());
    const bool is_local = here != places_.local.end();
    if (!is_local && (home == places_.nodes.end() || home->second == places_.node)) continue;  // starts or has ended
    if (const std::string six = six_in(member.attachment->addresses()); !six.empty())
      group->sixes[address] = six.substr(0, six.find('/'));
    group->has_local |= is_local;
    group->tasks.push_back({member.task, address, is_local ? places_.node : home->second, is_local,
                            task.serving() && (!is_local || here->second)});
  }
  group->digest = digest_of(group->tasks);
  return group;
}

void TaskGroups::regroup(TaskPlaces places) {
  mark_moved(places);
  places_ = std::move(places);
  for (const auto& [id, service] : std::exchange(stale_, {})) {
    NetworkTasks& network = networks_.at(id);
    if (!network.members_.at(service).empty()) {
      network.groups_[service] = make_group(network, service);
      continue;
    }
    network.members_.erase(service);
    network.groups_.erase(service);
    if (network.members_.empty()) networks_.erase(id);
  }
}

}  // namespace skein::mesh
