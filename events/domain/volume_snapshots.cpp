#include "events/domain/volume_snapshots.h"

#include <algorithm>
#include <utility>

#include "events/base/duration.h"

namespace skein::volume {
namespace {

constexpr std::uint64_t kSearchedRecordsMax = 10'000;

bool can_stand_for_moment(const VolumeSnapshot& snapshot) {
  return snapshot.at_ns() != 0 && snapshot.kind() != VolumeSnapshot::LEFT_BEHIND;
}

bool precedes_change(const VolumeSnapshot& snapshot) {
  return snapshot.kind() == VolumeSnapshot::UPDATE || snapshot.kind() == VolumeSnapshot::BEFORE_RESTORE;
}

const VolumeSnapshot* snapshot_before_change(const ClusterVolume& now, const DataMoment& moment,
                                             const RecordByIndex& record_at) {
  const VolumeSnapshot* first = nullptr;
  for (const VolumeSnapshot& each : now.snapshots()) {
    if (!precedes_change(each) || !can_stand_for_moment(each) || each.state_index() < moment.index) continue;
    if (first == nullptr || each.state_index() < first->state_index()) first = &each;
  }
  if (first == nullptr || moment.next_at_ns == 0) return nullptr;
  const Record change = record_at(first->state_index() + 1);
  // An earlier revert to this moment has discarded that data.
  const auto reverts_here = [&](const Event& event) {
    return event.has_revert_begun() && event.revert_begun().intent().to_index() == moment.index;
  };
  if (first->state_index() > moment.index && std::ranges::any_of(change.events(), reverts_here)) return nullptr;
  const auto is_soon = [&](std::int64_t at_ns) { return at_ns != 0 && at_ns - moment.next_at_ns <= kBeforeChangeNs; };
  // The request is late if the change has waited for the owner, or for tasks to stop.
  return is_soon(first->asked_at_ns()) || is_soon(change.at_ns()) ? first : nullptr;
}

// `later` was asked for after `earlier`. If their dates say otherwise, the time was set back in between.
bool is_newer(const VolumeSnapshot& later, const VolumeSnapshot& earlier) {
  return later.at_ns() >= earlier.at_ns() || later.asked_at_ns() < earlier.asked_at_ns();
}

// A snapshot that a user took just before tagging the moment is the one that was meant.
bool is_tagged(const VolumeSnapshot& snapshot, const DataMoment& moment) {
  return snapshot.kind() == VolumeSnapshot::MANUAL && !moment.by_time && moment.tagged_at_ns != 0 &&
         moment.tagged_at_ns - snapshot.at_ns() <= kBeforeChangeNs;
}

// A restore that has replaced the data has such a snapshot; one that has failed has none. If the owner was given up, it
// is of the kind LEFT_BEHIND.
const VolumeSnapshot* last_before_restore(const ClusterVolume& then, const RecordByIndex& record_at) {
  const auto restores = [&then](const Event& event) {
    return event.id() == then.id() && event.volume_owner_changed().opening().reason() == VolumeOpening::RESTORED;
  };
  const VolumeSnapshot* last = nullptr;
  for (const VolumeSnapshot& each : then.snapshots())
    if (each.kind() == VolumeSnapshot::BEFORE_RESTORE ||
        (each.kind() == VolumeSnapshot::LEFT_BEHIND && std::ranges::any_of(record_at(each.index()).events(), restores)))
      last = &each;
  return last;
}

const VolumeSnapshot* snapshot_restored_by(const ClusterVolume& now, const Record& record) {
  for (const Event& event : record.events()) {
    if (event.id() != now.id() || !event.has_volume_move_begun()) continue;
    for (const VolumeSnapshot& each : now.snapshots())
      if (each.at_ns() != 0 && snapshot_name(each) == event.volume_move_begun().move().restores().snapshot())
        return &each;
  }
  return nullptr;
}

}  // namespace

std::int64_t tagged_at_ns(const Cluster& now, std::uint64_t index) {
  std::int64_t first_ns = 0;
  for (const Tag& tag : now.tags())
    if (tag.index() == index && (first_ns == 0 || tag.created_at_ns() < first_ns)) first_ns = tag.created_at_ns();
  return first_ns;
}

const VolumeSnapshot* snapshot_for(const ClusterVolume& now, const ClusterVolume& then, const DataMoment& moment,
                                   const RecordByIndex& record_at) {
  const auto ends_that_restore = [&](const VolumeSnapshot& each) {
    return each.kind() == VolumeSnapshot::BEFORE_RESTORE && each.epoch() == then.epoch() &&
           record_at(each.index()).origin().cause_index() == then.move().index();
  };
  if (then.move().has_restores() && std::ranges::any_of(now.snapshots(), ends_that_restore))
    return snapshot_restored_by(now, record_at(then.move().index()));
  const VolumeSnapshot* discarded = last_before_restore(then, record_at);
  const VolumeSnapshot *newest = nullptr, *newest_unscheduled = nullptr;
  for (const VolumeSnapshot& each : now.snapshots()) {
    const bool is_before = moment.by_time ? each.at_ns() <= moment.at_ns : each.state_index() <= moment.index;
    if (!is_before || !can_stand_for_moment(each) || (discarded != nullptr && each.epoch() <= discarded->epoch()))
      continue;
    if (newest == nullptr || is_newer(each, *newest)) newest = &each;
    if (each.kind() == VolumeSnapshot::MANUAL || (precedes_change(each) && each.state_index() < moment.index))
      newest_unscheduled = &each;
  }
  if (newest_unscheduled != nullptr && is_tagged(*newest_unscheduled, moment)) return newest_unscheduled;
  if (const VolumeSnapshot* exact = moment.by_time ? nullptr : snapshot_before_change(now, moment, record_at))
    return exact;
  if (newest != nullptr || discarded == nullptr || discarded->kind() == VolumeSnapshot::LEFT_BEHIND) return newest;
  if (then.restored_index() > discarded->index()) return nullptr;  // that is of a later restore, which has not ended
  return snapshot_restored_by(now, record_at(then.restored_index()));
}

// A request that was withdrawn does not count, because no task has started in the meantime.
bool follows_lost_snapshot(const ClusterVolume& now, const ClusterVolume& then, const VolumeSnapshot& chosen,
                           const DataMoment& moment, const RecordByIndex& record_at) {
  const auto is_between = [&](const VolumeSnapshot& each) {
    return each.number() > then.last_snapshot() && each.number() < chosen.number();
  };
  const auto listed = static_cast<std::uint64_t>(std::ranges::count_if(now.snapshots(), is_between));
  if (chosen.index() <= moment.index || then.last_snapshot() + listed + 1 >= chosen.number()) return false;
  if (chosen.index() - moment.index > kSearchedRecordsMax) return true;
  std::set<std::uint64_t> asked;
  for (std::uint64_t index = moment.index + 1; index < chosen.index(); ++index) {
    const Record record = record_at(index);
    for (const Event& event : record.events()) {
      if (event.id() != now.id()) continue;
      const VolumeSnapshot& request = event.volume_snapshot_requested().snapshot();
      const std::uint64_t state_index = request.state_index() != 0 ? request.state_index() : index;
      if (precedes_change(request) && state_index >= moment.index && state_index < chosen.state_index())
        asked.insert(request.number());
      const VolumeSnapshotsDropped& dropped = event.volume_snapshots_dropped();
      const auto was_asked = [&](std::uint64_t number) { return asked.contains(number); };
      if (was_asked(event.volume_snapshot_taken().number()) ||
          (!dropped.failure().empty() && std::ranges::any_of(dropped.numbers(), was_asked)))
        return true;
    }
  }
  return false;
}

std::string snapshot_age_text(const VolumeSnapshot& snapshot, const DataMoment& moment) {
  const std::string time = rfc3339(WallTime{snapshot.at_ns()});
  const std::string text =
      "snapshot " + std::to_string(snapshot.number()) + " of " + time.substr(0, time.find('.')) + "Z, ";
  const std::int64_t older_ns = (moment.at_ns - snapshot.at_ns()) / kSecondNs * kSecondNs;
  if (snapshot.at_ns() <= moment.at_ns) {
    // The state of an index lasts until the next record, which may be days later.
    const std::int64_t until_next_ns = (moment.next_at_ns - snapshot.at_ns()) / kSecondNs * kSecondNs;
    const bool lasts = !moment.by_time && until_next_ns > older_ns;
    return text + go_duration(older_ns) + " older than that moment" +
           (lasts ? ", and " + go_duration(until_next_ns) + " older than the next change" : "");
  }
  return text + "taken " + go_duration(-older_ns) + " after that moment, for the change at index " +
         std::to_string(snapshot.state_index() + 1);
}

std::vector<Mounted> mounted_by_all_slots(const ServiceSpec& spec, const std::set<std::uint64_t>& more_slots) {
  std::vector<Mounted> all = mounted_by(spec, 1);
  const auto is_template = [](const Mounted& each) { return each.mount->source() != each.name; };
  if (std::ranges::none_of(all, is_template)) return all;
  const std::uint64_t replicas =
      std::max({std::uint64_t{1}, spec.replicated().replicas(), spec.replicated_job().total_completions()});
  const auto add = [&](std::uint64_t slot) {
    for (Mounted& each : mounted_by(spec, slot))
      if (is_template(each)) all.push_back(std::move(each));
  };
  for (std::uint64_t slot = 2; slot <= std::min(replicas, kReplicasMax); ++slot) add(slot);
  for (const std::uint64_t slot : more_slots)
    if (slot > replicas) add(slot);
  return all;
}

Result<void> check_owner_has(const ClusterVolume& volume, const Node* owner, const VolumeStatusList& statuses,
                             std::uint64_t number) {
  if (volume.owner().empty()) return Refusal{Errc::failed_precondition, "it has no owner"};
  if (owner == nullptr || owner->status().state() != NodeStatus::READY)
    return Refusal{Errc::failed_precondition, "its owner " + volume.owner_hostname() + " is down"};
  const auto status = std::ranges::find(statuses.volumes(), volume.id(), &VolumeStatus::volume_id);
  if (status == statuses.volumes().end() || status->pool_bytes() == 0)
    return Refusal{Errc::failed_precondition, "its owner " + volume.owner_hostname() +
                                                  " has not reported its data; try again, or see skein volume ls"};
  if (std::ranges::count(status->owner_snapshots(), number) > 0) return {};
  return Refusal{Errc::failed_precondition,
                 "its owner " + volume.owner_hostname() + " does not have snapshot " + std::to_string(number)};
}

Result<void> check_nothing_only_on(const ClusterVolume& volume, const std::string& node_id) {
  const std::string& name = volume.spec().name();
  const auto refuse = [&](const std::string& what) {
    return Refusal{Errc::failed_precondition, "node " + node_id + what +
                                                  ", and may have writes that no other node has; keep its file pools/" +
                                                  name + "." + volume.id() + ".img if you need them, and use --force"};
  };
  if (volume.removing()) return {};
  if (volume.owner() == node_id) return refuse(" owns volume " + name);
  for (const VolumeSnapshot& each : volume.snapshots())
    if (each.kind() == VolumeSnapshot::LEFT_BEHIND && each.node_id() == node_id)
      return refuse(" has the left-behind snapshot " + name + "@" + std::to_string(each.number()));
  return {};
}

}  // namespace skein::volume
