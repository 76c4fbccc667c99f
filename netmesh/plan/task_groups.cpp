#include "netmesh/plan/task_groups.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>
#include <iterator>

#include "netmesh/plan/network_index.h"

namespace skein::mesh {
namespace {

std::pair<std::uint64_t, std::uint64_t> digest_of(const std::vector<OverlayTask>& tasks) {
  std::string bytes;
  for (const OverlayTask& task : tasks) {
    bytes += task.task->bytes();
    bytes += (task.serves ? 'T' : 't') + std::to_string(bytes.size());
  }
  const XXH128_hash_t hash = XXH3_128bits(bytes.data(), bytes.size());
  return {hash.high64, hash.low64};
}

// A node whose daemon is stopped looks unreachable, too, so its tasks stay if they are the only ones.
void avoid_unreachable(std::vector<OverlayTask>& tasks, const NodeAddresses& unreachable) {
  const auto is_usable = [&unreachable](const OverlayTask& task) {
    return task.serves && !unreachable.contains(task.task->node_id());
  };
  if (std::ranges::none_of(tasks, is_usable)) return;
  for (OverlayTask& task : tasks) task.serves = is_usable(task);
}

}  // namespace

bool NetworkTasks::Claim::operator<(const Claim& other) const {
  if (address != other.address) return address < other.address;
  return other.task && (!task || task->id() < other.task->id());
}

const TaskGroup* NetworkTasks::group_of(const std::string& service) const {
  const auto found = groups_.find(service);
  return found == groups_.end() || found->second->tasks.empty() ? nullptr : found->second.get();
}

const PackedMeshTask* NetworkTasks::holder_of(Ipv4 address) const {
  const auto first = claims_.lower_bound({address, false, nullptr});
  return first != claims_.end() && first->address == address ? first->task.get() : nullptr;
}

// The groups of all tasks with this address, because only one of them gets it.
void NetworkTasks::mark_stale(Ipv4 address) {
  for (auto at = claims_.lower_bound({address, false, nullptr}); at != claims_.end() && at->address == address; ++at)
    mark_stale(std::string{at->task->service_id()});
}

void NetworkTasks::mark_stale(const std::string& service) {
  if (stale_.insert(service).second) groups_.erase(service);
}

void TaskGroups::update(const MeshTaskTable& tasks, TaskPlaces places) {
  for (const auto& [before, after] : tasks.changes_since(tasks_)) {
    if (before) remove(before);
    if (after) add(after);
  }
  tasks_ = tasks;
  mark_moved_nodes(places);
  mark_changed_sandboxes(places, places_);
  mark_changed_sandboxes(places_, places);
  places_ = std::move(places);
}

void TaskGroups::add(const MeshTaskPtr& task) {
  for (const TaskNetwork& attachment : task->unpack(unpacked_).networks()) {
    const NetworkTasks::Claim claim{first_address(attachment), !six_in(attachment.addresses()).empty(), task};
    if (claim.address.none()) continue;
    NetworkTasks& network = networks_[attachment.network_id()];
    network.claims_.insert(claim);
    network.members_[unpacked_.service_id()].insert(claim);
    network.mark_stale(claim.address);
  }
}

void TaskGroups::remove(const MeshTaskPtr& task) {
  const std::string& service = task->unpack(unpacked_).service_id();
  for (const TaskNetwork& attachment : unpacked_.networks()) {
    const NetworkTasks::Claim claim{first_address(attachment), false, task};
    const auto found = networks_.find(attachment.network_id());
    if (found == networks_.end()) continue;
    NetworkTasks& network = found->second;
    network.mark_stale(claim.address);
    if (network.claims_.erase(claim) == 0) continue;
    network.members_.at(service).erase(claim);
    if (!network.members_.at(service).empty()) continue;
    network.members_.erase(service);
    network.stale_.erase(service);
    if (network.members_.empty()) networks_.erase(found);
  }
}

void TaskGroups::mark_moved_nodes(const TaskPlaces& places) {
  NodeAddresses moved;
  std::ranges::set_symmetric_difference(places.nodes, places_.nodes, std::inserter(moved, moved.end()));
  std::ranges::set_symmetric_difference(places.unreachable, places_.unreachable, std::inserter(moved, moved.end()));
  const bool has_moved_itself = places.node != places_.node;
  if (moved.empty() && !has_moved_itself) return;
  const auto is_moved = [&moved](const NetworkTasks::Claim& claim) { return moved.contains(claim.task->node_id()); };
  for (auto& [id, network] : networks_)
    for (const auto& [service, members] : network.members_)
      if (has_moved_itself || std::any_of(members.begin(), members.end(), is_moved)) network.mark_stale(service);
}

void TaskGroups::mark_changed_sandboxes(const TaskPlaces& some, const TaskPlaces& others) {
  for (const auto& [id, serves] : some.local) {
    const auto other = others.local.find(id);
    const MeshTaskPtr task = other != others.local.end() && other->second == serves ? nullptr : tasks_.find(id);
    if (!task) continue;
    for (const TaskNetwork& attachment : task->unpack(unpacked_).networks())
      if (const auto network = networks_.find(attachment.network_id()); network != networks_.end())
        network->second.mark_stale(first_address(attachment));
  }
}

std::shared_ptr<const TaskGroup> TaskGroups::make_group(const std::string& network_id, const std::string& service) {
  const NetworkTasks& network = networks_.at(network_id);
  const NetworkTasks::Claims& members = network.members_.at(service);
  const auto group = std::make_shared<TaskGroup>();
  group->tasks.reserve(members.size());
  for (const auto& [address, has_six, task] : members) {
    if (const PackedMeshTask* holder = network.holder_of(address); holder != task.get()) {
      group->conflicts.push_back(
          fmt::format("task {} has the address {} of task {}", task->id(), address.text(), holder->id()));
      continue;
    }
    const auto here = places_.local.find(task->id());
    const auto home = places_.nodes.find(task->node_id());
    const bool is_local = here != places_.local.end();
    if (!is_local && (home == places_.nodes.end() || home->second == places_.node)) continue;  // starts or has ended
    if (has_six) {
      const std::string six = six_in(attachment_to(network_id, task->unpack(unpacked_)).addresses());
      group->sixes[address] = six.substr(0, six.find('/'));
    }
    group->has_local |= is_local;
    group->tasks.push_back({task, address, is_local ? places_.node : home->second, is_local,
                            task->serving() && (!is_local || here->second)});
  }
  if (!places_.unreachable.empty()) avoid_unreachable(group->tasks, places_.unreachable);
  group->digest = digest_of(group->tasks);
  return group;
}

const NetworkTasks& TaskGroups::on(const std::string& network_id) {
  static const NetworkTasks none{};
  const auto found = networks_.find(network_id);
  if (found == networks_.end()) return none;
  NetworkTasks& network = found->second;
  for (const std::string& service : std::exchange(network.stale_, {}))
    network.groups_[service] = make_group(network_id, service);
  return network;
}

}  // namespace skein::mesh
