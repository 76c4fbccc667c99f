// Keeps data that was written after the backup from which the log was restored. Epochs are grouped into generations.
// If a node reports a later epoch than the log's, the next epoch begins a new generation. A node that returns with
// writable data of an earlier generation then gets a snapshot LEFT_BEHIND. Protected snapshots that the log does not
// know are listed with that kind, too. Those that it lists although they were removed are dropped.
#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "actors/plan/volume/planner_parts.h"

namespace skein::plan {
namespace {

constexpr std::uint64_t kEpochsOfGeneration = 100'000;
// Unlisted snapshots are added only while the volume has fewer than this, so that a worker cannot fill the list.
constexpr int kListsFoundBelow = volume::kSnapshotsMax / 2;
constexpr std::size_t kSnapshotNameBytesMax = 64;

std::uint64_t generation_of(std::uint64_t epoch) { return epoch / kEpochsOfGeneration; }

// `skein restore --with-data` orders this before any node has reported to the restored manager.
bool replaces_lost_owner(const VolumeOpening& opening) {
  return !opening.source().backup().empty() && opening.from().empty();
}

// The name comes from a worker, and reaches the log.
bool is_snapshot_name(const std::string& name) {
  return name.starts_with('s') && name.size() <= kSnapshotNameBytesMax &&
         name.find_first_not_of("0123456789abcdef-", 1) == std::string::npos;
}

// The protected ones that the log neither lists nor has dropped.
std::vector<const HeldSnapshot*> unlisted_snapshots(const ClusterVolume& volume, const VolumeReport& report) {
  std::vector<const HeldSnapshot*> unlisted;
  if (std::ranges::none_of(report.snapshots(), &HeldSnapshot::is_protected)) return unlisted;
  std::set<std::string_view> known{volume.dropped_snapshots().begin(), volume.dropped_snapshots().end()};
  for (const VolumeSnapshot& listed : volume.snapshots()) known.insert(listed.name());
  for (const HeldSnapshot& held : report.snapshots())
    if (held.is_protected() && is_snapshot_name(held.name()) && known.insert(held.name()).second)
      unlisted.push_back(&held);
  return unlisted;
}

Event found_snapshot(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& node_id,
                     const HeldSnapshot& held, std::uint64_t number) {
  Event event = event_for(volume.id());
  VolumeSnapshot& found = *event.mutable_volume_snapshot_requested()->mutable_snapshot();
  found.set_number(number);
  found.set_kind(VolumeSnapshot::LEFT_BEHIND);
  found.set_at_ns(std::max<std::int64_t>(held.at_ns(), 1));
  found.set_node_id(node_id);
  found.set_hostname(facts.hostname(node_id));
  found.set_name(held.name());
  return event;
}

// Whether the node's report shows all that it has. A node that was removed has nothing.
bool is_pool_known(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& node_id) {
  if (facts.placer.node(node_id) == nullptr) return true;
  const auto node = facts.nodes.find(node_id);
  const VolumeReport* report = facts.report(node_id, volume);
  return facts.is_ready(node_id) && node != facts.nodes.end() && node->second.reported &&
         (report == nullptr || report->known());
}

}  // namespace

// A generation is at least the Unix time of the term, so two restores of one backup begin different ones.
std::uint64_t epoch_after(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeOpening& opening,
                          std::uint64_t highest_reported) {
  const bool is_new_generation =
      highest_reported > volume.epoch() || (replaces_lost_owner(opening) && !volume.owner().empty());
  if (!is_new_generation) return volume.epoch() + 1;
  const auto seconds = static_cast<std::uint64_t>(std::max<std::int64_t>(facts.began_ns / kSecondNs, 0));
  return std::max(generation_of(highest_reported) + 1, seconds) * kEpochsOfGeneration;
}

bool may_have_unlisted_data(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& node_id) {
  const VolumeReport* report = facts.report(node_id, volume);
  const bool continues_with_it = node_id == volume.owner() && !replaces_lost_owner(volume.opening());
  if (report == nullptr || continues_with_it || volume.removing() ||
      generation_of(report->epoch()) >= generation_of(volume.epoch()))
    return false;
  const auto keeps_it = [&](const VolumeSnapshot& snapshot) {
    return volume::ends_epoch(snapshot) && snapshot.node_id() == node_id && snapshot.epoch() == report->live_epoch();
  };
  return !report->known() || (report->live_epoch() != 0 && std::ranges::none_of(volume.snapshots(), keeps_it));
}

Event left_behind_request(const VolumeFacts& facts, const ClusterVolume& volume, const std::string& node_id,
                          std::uint64_t number) {
  Event event = volume::snapshot_request(volume, VolumeSnapshot::LEFT_BEHIND, 0);
  VolumeSnapshot& kept = *event.mutable_volume_snapshot_requested()->mutable_snapshot();
  kept.set_number(number);
  kept.set_node_id(node_id);
  kept.set_hostname(facts.hostname(node_id));
  kept.set_epoch(facts.report(node_id, volume)->live_epoch());
  return event;
}

void decide_unlisted_data(const VolumeFacts& facts, const ClusterVolume& volume, VolumeDecision& decision) {
  if (generation_of(volume.epoch()) == 0) return;
  for (const auto& [node_id, node] : facts.nodes) {
    if (!may_have_unlisted_data(facts, volume, node_id) || !facts.report(node_id, volume)->known()) continue;
    decision.events.push_back(left_behind_request(facts, volume, node_id, volume.last_snapshot() + 1));
    decision.cause_index = volume.revision();
    return;
  }
}

bool has_only_copy_of_snapshot(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeReport& report) {
  const std::set<std::string> holders = holders_of(volume);
  return std::ranges::any_of(report.snapshots(), [&](const HeldSnapshot& held) {
    return held.is_protected() && !volume::is_dropped(volume, held.name()) &&
           with_snapshot(facts, volume, holders, held.name()).empty();
  });
}

// The owner comes first, because snapshots are restored there. Listing a snapshot makes its node a holder, which gets
// orders. So other nodes are skipped if they have writable data, which an order could delete, or a later epoch than the
// log's, because they would ignore the order. Their pools are never discarded.
void decide_unlisted_snapshots(const VolumeFacts& facts, const ClusterVolume& volume, VolumeDecision& decision) {
  const std::set<std::string> holders = holders_of(volume);
  std::vector<std::string> nodes{volume.owner()};
  std::ranges::remove_copy(facts.reporters_of(volume), std::back_inserter(nodes), volume.owner());
  for (const std::string& node_id : nodes) {
    const VolumeReport* report = facts.report(node_id, volume);
    if (report == nullptr) continue;
    const bool has_unknown_epoch = report->live_epoch() != 0 || report->epoch() > volume.epoch();
    if (has_unknown_epoch && !holders.contains(node_id)) continue;
    for (const HeldSnapshot* held : unlisted_snapshots(volume, *report)) {
      const std::size_t added = decision.events.size();
      if (volume.snapshots_size() + static_cast<int>(added) >= kListsFoundBelow) break;
      decision.events.push_back(found_snapshot(facts, volume, node_id, *held, volume.last_snapshot() + added + 1));
      decision.cause_index = volume.revision();
    }
    if (!decision.events.empty()) return;
  }
}

// Only kinds that do not expire. If a node returns with one of them, it is listed again.
void decide_missing_snapshots(const VolumeFacts& facts, const ClusterVolume& volume, VolumeDecision& decision) {
  const VolumeReport* own = facts.owner_report(volume);
  if (std::ranges::none_of(volume.snapshots(), volume::is_protected)) return;
  const auto is_known = [&](const std::string& node_id) { return is_pool_known(facts, volume, node_id); };
  if (own == nullptr || !own->mountable() || volume.has_opening() || !facts.later_owner(volume).empty() ||
      !std::ranges::all_of(holders_of(volume), is_known))
    return;
  std::set<std::string_view> held;
  for (const std::string& node_id : facts.reporters_of(volume))
    for (const HeldSnapshot& each : facts.report(node_id, volume)->snapshots()) held.insert(each.name());
  VolumeSnapshotsDropped missing;
  for (const VolumeSnapshot& each : volume.snapshots())
    if (volume::is_protected(each) && each.kind() != VolumeSnapshot::BEFORE_RESTORE && each.at_ns() != 0 &&
        !held.contains(each.name()) && is_known(each.node_id()) && !is_snapshot_needed(facts, volume, each))
      missing.add_numbers(each.number());
  if (missing.numbers().empty()) return;
  missing.set_failure("no node has the data");
  *decision.events.emplace_back(event_for(volume.id())).mutable_volume_snapshots_dropped() = std::move(missing);
  decision.cause_index = volume.revision();
}

}  // namespace skein::plan
