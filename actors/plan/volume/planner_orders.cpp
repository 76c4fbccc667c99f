// What nodes are told about a volume, and what users are told.
#include <fmt/format.h>

#include <algorithm>

#include "actors/plan/volume/planner_parts.h"
#include "events/domain/volume_homes.h"

namespace skein::plan {
namespace {

// Never with writable data, or of an epoch that the log does not know: a restored log may have forgotten them. And only
// while the holders have the data and the protected snapshots.
bool is_surplus_pool(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeReport& report) {
  if (!report.known() || report.live_epoch() != 0 || report.epoch() > volume.epoch() || report.pool_bytes() == 0)
    return false;
  const VolumeReport* own = facts.owner_report(volume);
  return volume.removing() || (own != nullptr && own->mountable() && facts.is_ready(volume.owner()) &&
                               !has_only_copy_of_snapshot(facts, volume, report));
}

std::string problem_of(const VolumeFacts& facts, const ClusterVolume& volume, const VolumeStatus& status,
                       std::int64_t now_ns) {
  const VolumeReport* report = facts.owner_report(volume);
  if (status.is_unusable()) return why_unusable(facts, volume, now_ns).text;
  if (const std::string& id = volume.opening().source().backup(); !id.empty() && volume.owner().empty())
    return fmt::format("its data is only in backup {}, which is fetched when a task uses it", id.substr(0, 8));
  if (report == nullptr) return {};
  if (!report->error().empty()) return report->error();
  if (volume.spec().availability() == VolumeSpec::PAUSE &&
      reasons::of_last_move(volume) == VolumeMoveFailed::RESTORE_PAUSED)
    return volume.move_failure();
  if (std::string why = problem_of_options(facts, volume); !why.empty()) return why;
  if (report->short_of_space()) return "its pool is nearly full; remove snapshots, or give it more space";
  for (const VolumeCopyStatus& copy : status.copies()) {
    if (!copy.error().empty()) return fmt::format("the copy on {} is not kept up: {}", copy.hostname(), copy.error());
    if (!copy.reachable() && facts.is_lost(copy.node_id()))
      return fmt::format("{}, which has a copy, is down", copy.hostname());
  }
  const std::uint64_t wanted = volume::options_of(volume).copies;
  const auto has = static_cast<std::uint64_t>(volume.copies_size()) + 1;
  return has < wanted ? fmt::format("it has {} of {} copies; no other node suits it", has, wanted) : "";
}

VolumeStatus status_of(const VolumeFacts& facts, const ClusterVolume& volume, std::int64_t now_ns) {
  VolumeStatus status;
  status.set_volume_id(volume.id());
  status.set_name(volume.spec().name());
  status.set_in_use(!facts.users_on(status.name(), volume.owner()).empty());
  const VolumeReport* report = facts.owner_report(volume);
  for (const VolumeCopy& copy : volume.copies()) {
    VolumeCopyStatus& shown = *status.add_copies();
    if (const VolumeCopyStatus* seen = status_of_copy(report, copy.node_id())) shown = *seen;
    if (shown.data_at_ns() != 0)
      shown.set_data_at_ns(shown.data_at_ns() + facts.nodes.at(volume.owner()).wall_offset_ns);
    if (!facts.is_ready(volume.owner()) || has_lost_data(volume, report)) {
      const VolumeReport* own = facts.report(copy.node_id(), volume);
      if (own != nullptr && own->data_at_ns() != 0) shown.set_data_at_ns(own->data_at_ns());
      if (const auto missing = missing_writes(facts, volume, copy.node_id(), now_ns))
        shown.set_data_at_ns(missing->from_ns);
      shown.set_current(false);
      shown.set_reachable(facts.is_ready(copy.node_id()));
    }
    shown.set_node_id(copy.node_id());
    shown.set_hostname(copy.hostname());
  }
  if (report != nullptr) {
    for (const VolumeSnapshot& snapshot : volume.snapshots())
      if (std::ranges::count(report->snapshots(), volume::snapshot_name(snapshot), &HeldSnapshot::name) > 0)
        status.add_owner_snapshots(snapshot.number());
    status.set_used_bytes(report->used_bytes());
    status.set_data_bytes(report->data_bytes());
    status.set_pool_bytes(report->pool_bytes());
    status.set_changed_at_ns(report->changed_at_ns());
    if (volume.has_move()) *status.mutable_progress() = report->move().progress();
  }
  status.set_needs_failover(!volume.owner().empty() && !volume.removing() && facts.is_lost(volume.owner()) &&
                            !successor_of(facts, volume, now_ns));
  const bool is_busy = volume.has_move() || volume.spec().availability() != VolumeSpec::ACTIVE;
  status.set_is_unusable(!(is_busy && facts.is_ready(volume.owner())) &&
                         !why_unusable(facts, volume, now_ns).text.empty());
  for (const VolumeCopy& copy : volume.copies())
    if (!status.is_unusable() && facts.is_lost(copy.node_id())) status.set_down_node_id(copy.node_id());
  if (!volume.owner().empty() && facts.is_lost(volume.owner())) status.set_down_node_id(volume.owner());
  status.set_problem(problem_of(facts, volume, status, now_ns));
  return status;
}

}  // namespace

std::set<std::string> holders_of(const ClusterVolume& volume) {
  std::set<std::string> nodes{volume.owner()};
  for (const VolumeCopy& copy : volume.copies()) nodes.insert(copy.node_id());
  for (const VolumeSnapshot& snapshot : volume.snapshots())
    if (snapshot.kind() == VolumeSnapshot::LEFT_BEHIND ||
        (volume::ends_epoch(snapshot) && snapshot.node_id() != volume.owner()))
      nodes.insert(snapshot.node_id());
  nodes.erase("");
  return nodes;
}

std::map<std::string, VolumeOrder> orders_for(const VolumeFacts& facts, const ClusterVolume& volume) {
  const std::set<std::string> holders = holders_of(volume);
  const std::string& former = volume.opening().from();
  VolumeOrder order;
  *order.mutable_volume() = volume;
  std::set<std::string> addressed = holders;
  if (!former.empty()) addressed.insert(former);
  for (const std::string& node_id : addressed) {
    if (facts.placer.node(node_id) == nullptr) continue;  // this tells the others that it was removed
    VolumeAddress& address = *order.add_addresses();
    address.set_node_id(node_id);
    address.set_host(facts.host_of(node_id));
  }
  order.set_idle(volume.move().phase() == VolumeMove::STOPPING && is_unused(facts, volume));
  const VolumeReport* stopped = facts.report(former, volume);
  order.set_former_stopped(stopped != nullptr && stopped->known() && stopped->epoch() >= volume.epoch() &&
                           stopped->live_epoch() == 0);
  order.set_discard(volume.removing());
  order.set_owner_down(!volume.owner().empty() && facts.is_lost(volume.owner()));
  if (volume.has_opening())
    order.set_home_index(volume_homes::index_on_node(*facts.storage, volume.spec().name(), volume.owner()));
  std::map<std::string, VolumeOrder> orders;
  for (const std::string& node_id : holders)
    if (!may_have_unlisted_data(facts, volume, node_id)) orders[node_id] = order;
  for (const std::string& node_id : facts.reporters_of(volume))
    if (!holders.contains(node_id) && is_surplus_pool(facts, volume, *facts.report(node_id, volume)))
      (orders[node_id] = order).set_discard(true);
  return orders;
}

LocalMoveOrder order_for(const VolumeFacts& facts, const VolumeMove& move) {
  LocalMoveOrder order;
  *order.mutable_move() = move;
  order.set_home_index(volume_homes::index_on_node(*facts.storage, move.volume(), move.from()));
  order.set_to_host(facts.host_of(move.to()));
  order.set_idle(move.phase() != VolumeMove::COPYING && facts.users_on(move.volume(), move.from()).empty());
  return order;
}

VolumeStatusList status_of_volumes(const VolumeFacts& facts, std::int64_t now_ns) {
  VolumeStatusList list;
  list.set_now_ns(now_ns);
  for (const auto& [name, volume] : facts.volumes) *list.add_volumes() = status_of(facts, *volume, now_ns);
  for (const VolumeMove& move : facts.storage->local_moves()) {
    VolumeStatus& status = *list.add_volumes();
    status.set_name(move.volume());
    if (const MoveReport* report = facts.local_report(move.from(), move))
      *status.mutable_progress() = report->progress();
  }
  return list;
}

}  // namespace skein::plan
