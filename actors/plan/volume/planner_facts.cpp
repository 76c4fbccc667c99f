#include "actors/plan/volume/planner_facts.h"

#include <algorithm>

#include "events/domain/service.h"
#include "events/domain/slot_mounts.h"
#include "events/domain/tunnel.h"
#include "events/views/event_targets.h"

namespace skein::plan {
namespace {

constexpr std::size_t kMountedTogetherMax = 100;  // more volumes of one task move one by one

}  // namespace

bool has_lost_data(const ClusterVolume& volume, const VolumeReport* report) {
  return report != nullptr && report->known() && report->live_epoch() == 0 && !volume.has_opening();
}

std::set<std::string> volume_names_of(const ServiceSpec& spec) {
  std::set<std::string> names;
  volume::each_slot_mounts(spec, [&](const std::vector<volume::Mounted>& mounts) {
    for (const volume::Mounted& each : mounts) names.insert(each.name);
  });
  return names;
}

void count_companions(const ServiceSpec& spec, int change, VolumeFacts& facts) {
  volume::each_slot_mounts(spec, [&](const std::vector<volume::Mounted>& mounts) {
    if (mounts.size() > kMountedTogetherMax) return;
    for (const volume::Mounted& one : mounts) {
      std::map<std::string, int>& others = facts.mounted_with[one.name];
      for (const volume::Mounted& other : mounts) {
        if (other.name == one.name) continue;
        const int count = others[other.name] += change;
        if (count == 0) others.erase(other.name);
      }
      if (others.empty()) facts.mounted_with.erase(one.name);
    }
  });
}

void VolumeFacts::set_report(const std::string& node_id, const VolumeReport& report) {
  nodes.at(node_id).volumes[report.volume_id()] = report;
  reporters[report.volume_id()].insert(node_id);
}

void VolumeFacts::drop_report(const std::string& node_id, const std::string& volume_id) {
  if (nodes.at(node_id).volumes.erase(volume_id) == 0) return;
  const auto found = reporters.find(volume_id);
  found->second.erase(node_id);
  if (found->second.empty()) reporters.erase(found);
}

std::vector<std::string> VolumeFacts::drop_reports(const std::string& node_id) {
  std::vector<std::string> ids;
  for (const auto& [id, said] : nodes.at(node_id).volumes) ids.push_back(id);
  for (const std::string& id : ids) drop_report(node_id, id);
  return ids;
}

const std::set<std::string>& VolumeFacts::reporters_of(const ClusterVolume& volume) const {
  static const std::set<std::string> kNone;
  const auto found = reporters.find(volume.id());
  return found == reporters.end() ? kNone : found->second;
}

const ClusterVolume* VolumeFacts::volume(const std::string& name) const {
  const auto found = volumes.find(name);
  return found == volumes.end() ? nullptr : found->second.get();
}

const VolumeReport* VolumeFacts::report(const std::string& node_id, const ClusterVolume& volume) const {
  const auto node = nodes.find(node_id);
  if (node == nodes.end()) return nullptr;
  const auto found = node->second.volumes.find(volume.id());
  return found == node->second.volumes.end() ? nullptr : &found->second;
}

const VolumeReport* VolumeFacts::owner_report(const ClusterVolume& volume) const {
  const VolumeReport* found = report(volume.owner(), volume);
  return found != nullptr && found->epoch() == volume.epoch() ? found : nullptr;
}

std::string VolumeFacts::later_owner(const ClusterVolume& volume) const {
  std::string found;
  std::uint64_t epoch = volume.epoch();
  for (const std::string& node_id : reporters_of(volume)) {
    const VolumeReport* said = report(node_id, volume);
    if (said->live_epoch() <= epoch || said->live_epoch() > said->epoch() || said->epoch() >= kReportedEpochsEnd)
      continue;  // owner_change() would not exceed the epoch of such a report
    found = node_id;
    epoch = said->live_epoch();
  }
  return found;
}

const MoveReport* VolumeFacts::local_report(const std::string& node_id, const VolumeMove& move) const {
  const auto node = nodes.find(node_id);
  if (node == nodes.end()) return nullptr;
  const auto found = std::ranges::find(node->second.local_moves, move.index(), &MoveReport::index);
  return found == node->second.local_moves.end() ? nullptr : &*found;
}

const VolumeMemory& VolumeFacts::remembered(const std::string& name) const {
  static const VolumeMemory kNothing;
  const auto found = memory.find(name);
  return found == memory.end() ? kNothing : found->second;
}

bool VolumeFacts::keeps_volumes(const std::string& node_id) const {
  const auto node = nodes.find(node_id);
  return node == nodes.end() || node->second.keeps;
}

bool VolumeFacts::is_manager(const std::string& node_id) const {
  const Node* node = placer.node(node_id);
  return node != nullptr && node->role() == MANAGER;
}

std::string VolumeFacts::host_of(const std::string& node_id) const {
  const Node* node = placer.node(node_id);
  return node == nullptr ? "" : tunnel::host_of(cluster->spec(), *node);
}

bool VolumeFacts::is_ready(const std::string& node_id) const {
  const Node* node = placer.node(node_id);
  return node != nullptr && node->status().state() == NodeStatus::READY;
}

bool VolumeFacts::is_lost(const std::string& node_id) const {
  const Node* node = placer.node(node_id);
  return node == nullptr || node->status().state() == NodeStatus::DOWN;
}

std::string VolumeFacts::hostname(const std::string& node_id) const {
  const Node* node = placer.node(node_id);
  return node == nullptr ? node_id : node->description().hostname();
}

std::vector<const VolumeFacts::KnownService*> VolumeFacts::services_of(const std::string& name) const {
  std::vector<const KnownService*> all;
  if (const auto ids = mounted_by.find(name); ids != mounted_by.end())
    for (const std::string& id : ids->second) all.push_back(&services.at(id));
  return all;
}

std::set<std::string> VolumeFacts::stacks_of(const ClusterVolume& volume) const {
  std::set<std::string> stacks;
  for (const KnownService* known : services_of(volume.spec().name()))
    stacks.emplace(stack_in(known->service->spec().labels()));
  if (stacks.empty()) stacks.emplace(stack_in(volume.spec().labels()));
  stacks.erase("");
  return stacks;
}

// Also those whose assignment is not in the log yet.
std::vector<const WaitingTask*> VolumeFacts::users_on(const std::string& name, const std::string& node_id) const {
  std::vector<const WaitingTask*> all;
  const auto tasks = users.find(name);
  if (tasks == users.end()) return all;
  for (const auto& [id, user] : tasks->second) {
    const Node* claimed = placer.node_of(id);
    const bool is_assigned = user.task->status().state() >= TASK_ASSIGNED && user.task->node_id() == node_id;
    if (is_assigned || (claimed != nullptr && claimed->id() == node_id)) all.push_back(&user);
  }
  return all;
}

std::set<std::string> VolumeFacts::companions(const std::string& name) const {
  std::set<std::string> names;
  if (const auto found = mounted_with.find(name); found != mounted_with.end())
    for (const auto& [other, slots] : found->second) names.insert(other);
  return names;
}

std::uint64_t VolumeFacts::restoring_since(const ClusterVolume& volume) const {
  const RevertUnderWay& revert = cluster->revert();
  if (volume.restored_index() < revert.index() && std::ranges::count(revert.volumes(), volume.id()) > 0)
    return revert.index();
  const bool opens_here =
      volume.opening().reason() == VolumeOpening::RESTORED && volume.opening().from() == volume.owner();
  return volume.move().has_restores() || (opens_here && !volume.owner().empty()) ? volume.restored_index() : 0;
}

}  // namespace skein::plan
