#include "events/domain/volume.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "events/domain/backup.h"
#include "events/domain/stamp.h"

namespace skein::volume {
namespace {

constexpr std::size_t kSpecWordBytesMax = 255;

Result<Options> check_volume_spec(const VolumeSpec& spec) {
  if (Result<void> valid = check_name(spec.name()); !valid) return valid.refusal();
  if (Result<void> valid = check_labels(spec.labels()); !valid) return valid.refusal();
  if (!VolumeSpec::Availability_IsValid(spec.availability())) return invalid("unknown availability");
  if (spec.group().size() > kSpecWordBytesMax || spec.sharing().size() > kSpecWordBytesMax)
    return invalid("group and sharing of a volume have at most 255 bytes");
  return parse_options(spec.options());
}

Result<const VolumeSnapshot*> first_content(const Options& options, const ClusterVolume* from) {
  if (from == nullptr || from->removing())
    return Refusal{Errc::not_found, "there is no volume " + options.from_volume + " of the driver skein"};
  const std::string name = options.from_volume + "@" + std::to_string(options.from_snapshot);
  const VolumeSnapshot* snapshot = find_snapshot(*from, options.from_snapshot);
  if (snapshot == nullptr) return Refusal{Errc::not_found, "there is no snapshot " + name};
  if (snapshot->at_ns() == 0)
    return Refusal{Errc::failed_precondition, snapshot->hostname() + " has not taken the snapshot " + name + " yet"};
  if (from->owner().empty() && snapshot->kind() != VolumeSnapshot::LEFT_BEHIND)
    return Refusal{Errc::failed_precondition, "volume " + options.from_volume + " is on no node"};
  return snapshot;
}

template <class Item, class Matches>
void erase_items(google::protobuf::RepeatedPtrField<Item>& items, const Matches& matches) {
  items.erase(std::remove_if(items.begin(), items.end(), matches), items.end());
}

void change_owner(ClusterVolume& state, const VolumeOwnerChanged& changed, std::uint64_t index) {
  const bool was_never_open = state.has_opening() && state.opening().reason() == VolumeOpening::CREATED;
  if (!state.owner().empty() && !was_never_open) {
    VolumeCopy& former = *state.add_copies();
    former.set_node_id(state.owner());
    former.set_hostname(state.owner_hostname());
  }
  erase_items(*state.mutable_copies(), [&](const VolumeCopy& copy) { return copy.node_id() == changed.node_id(); });
  for (VolumeCopy& copy : *state.mutable_copies()) copy.clear_standby_index();
  erase_items(*state.mutable_snapshots(),
              [](const VolumeSnapshot& snapshot) { return snapshot.at_ns() == 0 && !ends_epoch(snapshot); });
  state.set_owner(changed.node_id());
  state.set_owner_hostname(changed.hostname());
  state.set_epoch(changed.epoch());
  *state.mutable_opening() = changed.opening();
  state.clear_move();
  const VolumeOpening::Reason reason = changed.opening().reason();
  if (reason == VolumeOpening::CREATED || reason == VolumeOpening::RESTORED) state.set_covered_index(index);
}

// A standby counts again when the owner has shown that it knows the new length of a lease.
void change_spec(ClusterVolume& state, const VolumeSpec& spec) {
  if (options_of(spec.options()).failover_ns != options_of(state).failover_ns)
    for (VolumeCopy& copy : *state.mutable_copies()) copy.clear_standby_index();
  *state.mutable_spec() = spec;
}

void add_snapshot(ClusterVolume& state, const VolumeSnapshotRequested& requested, const RecordHead& head) {
  const VolumeSnapshot& asked = requested.snapshot();
  VolumeSnapshot& snapshot = *state.add_snapshots() = asked;
  if (requested.unique_name()) snapshot.set_name(fmt::format("s{}-{}-{:x}", asked.number(), head.index, head.at_ns));
  snapshot.set_index(head.index);
  snapshot.set_asked_at_ns(head.at_ns);
  if (snapshot.state_index() == 0) snapshot.set_state_index(head.index);
  state.set_last_snapshot(std::max(state.last_snapshot(), asked.number()));
  if (asked.kind() == VolumeSnapshot::UPDATE) state.set_covered_index(head.index);
}

// Without a failure, a request UPDATE is withdrawn: the next task of its spec asks again. After a failure, a node may
// still have a protected snapshot, and keeps it.
void drop_snapshots(ClusterVolume& state, const VolumeSnapshotsDropped& dropped) {
  const auto is_named = [&](const VolumeSnapshot& each) {
    return std::ranges::count(dropped.numbers(), each.number()) > 0;
  };
  auto& names = *state.mutable_dropped_snapshots();
  for (const VolumeSnapshot& each : state.snapshots()) {
    if (!is_named(each) || !dropped.failure().empty()) continue;
    if (each.kind() == VolumeSnapshot::UPDATE && each.at_ns() == 0)
      state.set_covered_index(std::min(state.covered_index(), each.state_index()));
    if (is_protected(each) && each.at_ns() != 0) *names.Add() = each.name();
  }
  if (names.size() > kSnapshotsMax) names.DeleteSubrange(0, names.size() - kSnapshotsMax);
  erase_items(*state.mutable_snapshots(), is_named);
}

void evolve_snapshots(ClusterVolume& state, const Event& event, const RecordHead& head) {
  switch (event.body_case()) {
    case Event::kVolumeSnapshotRequested:
      return add_snapshot(state, event.volume_snapshot_requested(), head);
    case Event::kVolumeSnapshotTaken:
      for (VolumeSnapshot& snapshot : *state.mutable_snapshots())
        if (snapshot.number() == event.volume_snapshot_taken().number())
          snapshot.set_at_ns(event.volume_snapshot_taken().at_ns());
      return;
    case Event::kVolumeSnapshotsDropped:
      return drop_snapshots(state, event.volume_snapshots_dropped());
    case Event::kVolumeBackupEnded:
      return backup::note_attempt(*state.mutable_backup(), event.volume_backup_ended().backup());
    default:
      CHECK(false, "not an event of a volume");
  }
}

}  // namespace

Result<Decision> decide(const ClusterVolume& state, const CreateVolume& command, const ClusterVolume* from) {
  const Result<Options> options = check_volume_spec(command.spec());
  if (!options) return options.refusal();
  Decision decision;
  *decision.events.emplace_back(event_for(state.id())).mutable_volume_created()->mutable_spec() = command.spec();
  if (options->from_volume.empty()) return decision;
  const Result<const VolumeSnapshot*> snapshot = first_content(*options, from);
  if (!snapshot) return snapshot.refusal();
  VolumeSource source;
  source.set_volume_id(from->id());
  source.set_snapshot(snapshot_name(**snapshot));
  *decision.events.front().mutable_volume_created()->mutable_source() = source;
  const bool is_left = (*snapshot)->kind() == VolumeSnapshot::LEFT_BEHIND;
  VolumeOwnerChanged& owner = *decision.events.emplace_back(event_for(state.id())).mutable_volume_owner_changed();
  owner.set_node_id(is_left ? (*snapshot)->node_id() : from->owner());
  owner.set_hostname(is_left ? (*snapshot)->hostname() : from->owner_hostname());
  owner.set_epoch(1);
  *owner.mutable_opening()->mutable_source() = std::move(source);
  return decision;
}

Result<Decision> decide(const ClusterVolume& state, const UpdateVolume& command) {
  const Result<Options> options = check_volume_spec(command.spec());
  if (!options) return options.refusal();
  if (command.expected_revision() != 0 && command.expected_revision() < state.spec_index())
    return Refusal{Errc::out_of_sequence, "update out of sequence"};
  if (command.spec().name() != state.spec().name()) return invalid("a volume cannot be renamed");
  Decision decision;
  if (!same(command.spec(), state.spec()))
    *decision.events.emplace_back(event_for(state.id())).mutable_volume_updated()->mutable_spec() = command.spec();
  return decision;
}

void evolve(ClusterVolume& state, const Event& event, const RecordHead& head) {
  stamp_changed(state, head);
  switch (event.body_case()) {
    case Event::kVolumeCreated:
      stamp_created(state, event.id(), head);
      *state.mutable_spec() = event.volume_created().spec();
      *state.mutable_opening()->mutable_source() = event.volume_created().source();
      return state.set_spec_index(head.index);
    case Event::kVolumeUpdated:
      change_spec(state, event.volume_updated().spec());
      return state.set_spec_index(head.index);
    case Event::kVolumeRemovalBegun:
      state.clear_move();
      return state.set_removing(true);
    case Event::kVolumeRemoved:
      return;
    case Event::kVolumeMoveBegun:
      *state.mutable_move() = event.volume_move_begun().move();
      state.mutable_move()->set_index(head.index);
      if (state.move().has_restores()) state.set_restored_index(head.index);
      state.clear_move_failure_reason();
      return state.clear_move_failure();
    case Event::kVolumeMoveAdvanced:
      return state.mutable_move()->set_phase(event.volume_move_advanced().phase());
    case Event::kVolumeMoveFailed:
      state.clear_move();
      state.set_move_failure_reason(event.volume_move_failed().reason());
      return state.set_move_failure(event.volume_move_failed().failure());
    case Event::kVolumeOwnerChanged:
      return change_owner(state, event.volume_owner_changed(), head.index);
    case Event::kVolumeOpened:
      return state.clear_opening();
    case Event::kVolumeCopiesChanged:
      *state.mutable_copies() = event.volume_copies_changed().copies();
      for (VolumeCopy& copy : *state.mutable_copies())
        if (copy.standby_index() == 1) copy.set_standby_index(head.index);
      return;
    default:
      return evolve_snapshots(state, event, head);
  }
}

const VolumeSnapshot* find_snapshot(const ClusterVolume& state, std::uint64_t number) {
  const auto found = std::ranges::find(state.snapshots(), number, &VolumeSnapshot::number);
  return found == state.snapshots().end() ? nullptr : &*found;
}

const VolumeCopy* find_copy(const ClusterVolume& state, const std::string& node_id) {
  const auto found = std::ranges::find(state.copies(), node_id, &VolumeCopy::node_id);
  return found == state.copies().end() ? nullptr : &*found;
}

std::string snapshot_name(const VolumeSnapshot& snapshot) {
  return snapshot.name().empty() ? fmt::format("s{}-{}", snapshot.number(), snapshot.index()) : snapshot.name();
}

bool is_protected(const VolumeSnapshot& snapshot) {
  return !snapshot.name().empty() && (snapshot.kind() == VolumeSnapshot::MANUAL || ends_epoch(snapshot));
}

bool is_dropped(const ClusterVolume& state, const std::string& protected_name) {
  return std::ranges::find(state.dropped_snapshots(), protected_name) != state.dropped_snapshots().end();
}

Event snapshot_request(const ClusterVolume& state, VolumeSnapshot::Kind kind, std::uint64_t state_index) {
  Event event = event_for(state.id());
  event.mutable_volume_snapshot_requested()->set_unique_name(true);
  VolumeSnapshot& snapshot = *event.mutable_volume_snapshot_requested()->mutable_snapshot();
  snapshot.set_number(state.last_snapshot() + 1);
  snapshot.set_kind(kind);
  snapshot.set_state_index(state_index);
  snapshot.set_node_id(state.owner());
  snapshot.set_hostname(state.owner_hostname());
  snapshot.set_epoch(state.epoch());
  return event;
}

bool ends_epoch(const VolumeSnapshot& snapshot) {
  return snapshot.kind() == VolumeSnapshot::LEFT_BEHIND || snapshot.kind() == VolumeSnapshot::BEFORE_RESTORE;
}

}  // namespace skein::volume
