// Keeps data that was written after the backup from which the log was restored. Epochs are grouped into generations.
// If a node reports a later epoch than the log's, the next epoch begins a new generation. A node that returns with
// writable data of an earlier generation then gets a snapshot LEFT_BEHIND.
#include <algorithm>

#include "actors/plan/volume/director_parts.h"

namespace skein::plan {
namespace {

constexpr std::uint64_t kEpochsOfGeneration = 100'000;

std::uint64_t generation_of(std::uint64_t epoch) { return epoch / kEpochsOfGeneration; }

// `skein restore --with-data` orders this before any node has reported to the restored manager.
bool replaces_lost_owner(const VolumeOpening& opening) {
  return !opening.source().backup().empty() && opening.from().empty();
}

}  // namespace

std::uint64_t epoch_after(const ClusterVolume& volume, const VolumeOpening& opening, std::uint64_t highest_reported) {
  const bool is_new_generation =
      highest_reported > volume.epoch() || (replaces_lost_owner(opening) && !volume.owner().empty());
  return is_new_generation ? (generation_of(highest_reported) + 1) * kEpochsOfGeneration : volume.epoch() + 1;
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
  Event event = snapshot_request(volume, VolumeSnapshot::LEFT_BEHIND, 0);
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
    decision.cause = volume.revision();
    return;
  }
}

}  // namespace skein::plan
