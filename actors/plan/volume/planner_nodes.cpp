// Which nodes can get a volume, and how volumes that one task mounts stay together.
#include <algorithm>
#include <tuple>

#include "actors/plan/service/slots.h"
#include "actors/plan/volume/planner_parts.h"
#include "events/domain/local_moves.h"
#include "events/domain/maintenance.h"
#include "events/domain/service.h"

namespace skein::plan {
namespace {

// Services that only read a plain volume do not decide where it is.
std::vector<const SpecVersion*> deciding_specs(const VolumeFacts& facts, const std::string& name, bool is_plain) {
  std::vector<const SpecVersion*> specs;
  for (const VolumeFacts::KnownService* known : facts.services_of(name)) {
    const ServiceSpec& spec = known->service->spec();
    const bool owns = volume_homes::find(*facts.storage, {name, spec.name()}) != nullptr;
    if (!service::is_global(spec) && (!is_plain || owns)) specs.push_back(known->spec.get());
  }
  return specs;
}

bool can_store_pools(const Node& node) {
  return std::ranges::any_of(node.description().plugins(), [](const Plugin& plugin) {
    return plugin.type() == "Volume" && plugin.name() == volume::kDriver;
  });
}

const VolumeMove* move_of(const VolumeFacts& facts, const std::string& name) {
  const ClusterVolume* volume = facts.volume(name);
  if (volume == nullptr) return local_moves::find(*facts.storage, name);
  return volume->has_move() && !volume->move().has_restores() ? &volume->move() : nullptr;
}

bool is_on_node(const VolumeFacts& facts, const std::string& name, const std::string& node_id) {
  if (const ClusterVolume* volume = facts.volume(name)) return volume->owner() == node_id;
  return std::ranges::any_of(volume_homes::of_volume(*facts.storage, name),
                             [&](const VolumeHome* home) { return home->node_id() == node_id; });
}

bool is_copying(const VolumeMove& move) {
  return move.phase() == VolumeMove::COPYING || move.phase() == VolumeMove::STOPPING;
}

bool is_stored_on(const VolumeFacts& facts, const std::string& name, const std::string& node_id) {
  return is_on_node(facts, name, node_id) && !facts.plain.nodes_mounting(name).contains(node_id);
}

// Where a service has the data of a volume; empty: on no single node.
std::string node_of_volume(const VolumeFacts& facts, const std::string& name, const ServiceSpec& spec) {
  if (const ClusterVolume* volume = facts.volume(name)) return volume->owner();
  const VolumeHome* home = volume_homes::find(*facts.storage, {name, spec.name()});
  return home == nullptr || facts.plain.nodes_mounting(name).contains(home->node_id()) ? "" : home->node_id();
}

// If only some of a task's volumes have moved, returns their node, unless it is drained.
// Pairs of cluster volumes are skipped: VolumeGate::choose_node() moves those to one node.
std::string node_of_separated_companion(const VolumeFacts& facts, const std::string& name, const std::string& from) {
  for (const std::string& other : facts.companions(name)) {
    if (from.empty() || (facts.volume(name) != nullptr && facts.volume(other) != nullptr)) continue;
    for (const VolumeFacts::KnownService* known : facts.services_of(other)) {
      const ServiceSpec& spec = known->service->spec();
      std::string node_id = node_of_volume(facts, other, spec);
      if (node_id != from && facts.placer.node(node_id) != nullptr && !facts.draining.contains(node_id) &&
          node_of_volume(facts, name, spec) == from && std::ranges::count(facts.services_of(name), known) > 0)
        return node_id;
    }
  }
  return {};
}

}  // namespace

bool suits_volume(const VolumeFacts& facts, const std::string& name, bool is_plain, const Node& node) {
  return std::ranges::all_of(deciding_specs(facts, name, is_plain),
                             [&](const SpecVersion* spec) { return Filters{*spec}.suits(node); });
}

std::string obstacle_for_volume(const VolumeFacts& facts, const std::string& name, bool is_plain,
                                const std::string& node_id) {
  const Node* node = facts.placer.node(node_id);
  if (node == nullptr) return "is not in the cluster";
  if (node->status().state() != NodeStatus::READY) return "is not ready";
  if (node->spec().availability() != NodeSpec::ACTIVE) return "is drained or paused";
  if (!facts.keeps_volumes(node_id)) return "does not manage volumes";
  if (!is_plain && !can_store_pools(*node)) return "lacks btrfs-progs, or a kernel with btrfs and loop devices";
  if (!node->description().disk_trouble().empty()) return "cannot store data: " + node->description().disk_trouble();
  if (!suits_volume(facts, name, is_plain, *node)) return "does not meet the constraints of the volume's services";
  if (const ClusterVolume* volume = facts.volume(name); volume != nullptr && !holders_of(*volume).contains(node_id))
    if (const VolumeReport* report = facts.report(node_id, *volume); report != nullptr && report->live_epoch() != 0)
      return "has data of this volume that the log does not know";
  const bool has_other = is_on_node(facts, name, node_id) || facts.plain.nodes_mounting(name).contains(node_id) ||
                         !facts.users_on(name, node_id).empty();
  return is_plain && has_other ? "has another volume of that name, which services use" : "";
}

std::string obstacle_for_companions(const VolumeFacts& facts, const std::string& name, const std::string& from,
                                    const std::string& to) {
  for (const std::string& other : from.empty() ? std::set<std::string>{} : facts.companions(name)) {
    if (!is_stored_on(facts, other, from)) continue;
    const bool is_plain = facts.volume(other) == nullptr;
    std::string obstacle = obstacle_for_volume(facts, other, is_plain, to);
    if (!obstacle.empty()) obstacle = facts.hostname(to) + " " + obstacle;
    if (obstacle.empty() && is_plain) obstacle = obstacle_to_leaving(facts, other, from);
    if (!obstacle.empty()) return "volume " + other + " would have to move with " + name + ", but " + obstacle;
  }
  return {};
}

std::string destination_of(const VolumeFacts& facts, const std::string& name, bool is_plain, const std::string& from) {
  std::string companions = companion_destination(facts, name, from);
  if (companions.empty()) {
    companions = node_of_separated_companion(facts, name, from);
    if (!companions.empty() && !obstacle_for_companions(facts, name, from, companions).empty()) return {};
  }
  if (!companions.empty()) return obstacle_for_volume(facts, name, is_plain, companions).empty() ? companions : "";
  const std::vector<const SpecVersion*> specs = deciding_specs(facts, name, is_plain);
  const std::set<std::string> others = facts.companions(name);
  const ClusterVolume* volume = facts.volume(name);
  const Node* leaving = facts.placer.node(from);
  std::optional<std::tuple<bool, bool, bool, bool, std::size_t, std::string>> best;
  for (const auto& entry : facts.nodes) {
    const std::string& id = entry.first;
    const auto lacks_room = [&](const SpecVersion* spec) { return facts.placer.first_failure(*spec, id).has_value(); };
    if (id == from || !obstacle_for_volume(facts, name, is_plain, id).empty() ||
        std::ranges::any_of(specs, lacks_room) || !obstacle_for_companions(facts, name, from, id).empty())
      continue;
    const auto is_there = [&](const std::string& other) { return is_on_node(facts, other, id); };
    const std::tuple rank{id == facts.remembered(name).failed_node,
                          std::ranges::none_of(others, is_there),
                          leaving == nullptr || !maintenance::had_its_turn(*facts.placer.node(id), *leaving),
                          volume == nullptr || volume::find_copy(*volume, id) == nullptr,
                          facts.placer.active_tasks(id) + entry.second.volumes.size(),
                          id};
    if (!best || rank < *best) best = rank;
  }
  return best ? std::get<5>(*best) : "";
}

std::string companion_destination(const VolumeFacts& facts, const std::string& name, const std::string& from) {
  for (const std::string& other : facts.companions(name)) {
    const VolumeMove* move = move_of(facts, other);
    if (move != nullptr && move->from() == from && move->phase() != VolumeMove::STOPPING) return move->to();
    const std::string& heading_for = facts.remembered(other).heading_for;
    if (!heading_for.empty() && is_on_node(facts, other, from)) return heading_for;
  }
  return {};
}

const MoveReport& progress_of(const VolumeFacts& facts, const std::string& name, const VolumeMove& move) {
  const ClusterVolume* volume = facts.volume(name);
  const VolumeReport* report = volume == nullptr ? nullptr : facts.owner_report(*volume);
  const MoveReport* progress = report != nullptr ? &report->move() : facts.local_report(move.from(), move);
  return progress != nullptr && progress->index() == move.index() ? *progress : MoveReport::default_instance();
}

bool companions_are_copied(const VolumeFacts& facts, const std::string& name, const VolumeMove& move) {
  return std::ranges::all_of(facts.companions(name), [&](const std::string& other) {
    const VolumeMove* its = move_of(facts, other);
    if (its == nullptr) return !is_stored_on(facts, other, move.from());
    return its->phase() != VolumeMove::COPYING || progress_of(facts, other, *its).copied();
  });
}

bool companions_are_delivered(const VolumeFacts& facts, const std::string& name, const VolumeMove& move) {
  return move.has_restores() || std::ranges::all_of(facts.companions(name), [&](const std::string& other) {
           const VolumeMove* its = move_of(facts, other);
           if (its == nullptr || its->from() != move.from()) return true;
           return !is_copying(*its) || progress_of(facts, other, *its).delivered();
         });
}

MoveFailure companion_failure(const VolumeFacts& facts, const std::string& name, const VolumeMove& move) {
  if (!is_copying(move) || move.has_restores()) return {};
  for (const std::string& other : facts.companions(name)) {
    if (move_of(facts, other) != nullptr || !is_stored_on(facts, other, move.from())) continue;
    const bool may_begin = move.phase() == VolumeMove::COPYING && facts.remembered(other).failed_index < move.index();
    if (may_begin) continue;
    const std::string& cause_index = facts.remembered(other).failure;
    // That text names the volume that failed first.
    if (facts.remembered(other).failed_by_companion) return {cause_index, VolumeMoveFailed::COMPANION_STAYS};
    return {"volume " + other + ", which is mounted with it, has not moved" +
                (cause_index.empty() ? "" : ": " + cause_index),
            VolumeMoveFailed::COMPANION_STAYS};
  }
  return {};
}

std::string plain_companion_on_owner(const VolumeFacts& facts, const ClusterVolume& volume) {
  const auto users = facts.users.find(volume.spec().name());
  if (users == facts.users.end() || !facts.plain.waits()) return {};
  for (const auto& entry : users->second) {
    const WaitingTask& user = entry.second;
    if (!live(*user.task)) continue;
    const auto is_suitable = [&](const Node& node) { return Filters{*user.spec}.suits(node); };
    for (const auto& [plain, home] : facts.plain.followed_by(*user.task, *user.spec, is_suitable))
      if (home.node_id() == volume.owner() && is_stored_on(facts, plain.name, volume.owner())) return plain.name;
  }
  return {};
}

VolumeMove move_between(const VolumeFacts& facts, const std::string& name, const std::string& from,
                        const std::string& to) {
  VolumeMove move;
  move.set_volume(name);
  move.set_from(from);
  move.set_to(to);
  move.set_from_hostname(facts.hostname(from));
  move.set_to_hostname(facts.hostname(to));
  return move;
}

}  // namespace skein::plan
