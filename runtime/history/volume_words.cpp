// The events of volumes, moves and backups in words.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "events/base/clock.h"
#include "runtime/history/event_words.h"
#include "runtime/query/state_names.h"

namespace skein {
namespace {

std::string volume_spec_words(const VolumeSpec& spec) {
  std::string text = fmt::format("{}: {}", spec.name(), volume_availability_name(spec.availability()));
  for (const Label& option : spec.options()) text += ", " + option.key() + "=" + option.value();
  return text;
}

std::string volume_source_words(const VolumeSource& source) {
  if (!source.backup().empty()) return fmt::format("backup {:.8}", source.backup());
  return source.snapshot().empty() ? "its backup" : "snapshot " + source.snapshot();
}

std::string volume_move_words(const VolumeMove& move) {
  if (move.has_restores()) return "restoring " + volume_source_words(move.restores());
  return fmt::format("from {} to {}{}", move.from_hostname(), move.to_hostname(),
                     move.automatic() ? ", automatically" : "");
}

std::string owner_change_words(const VolumeOwnerChanged& changed) {
  const VolumeOpening& opening = changed.opening();
  std::string text =
      fmt::format("epoch {} on {}", changed.epoch(), changed.node_id().empty() ? "no node yet" : changed.hostname());
  switch (opening.reason()) {
    case VolumeOpening::MOVED:
      return text + ", moved from " + opening.from_hostname();
    case VolumeOpening::FAILED_OVER:
      return text + ", failover from " + opening.from_hostname();
    case VolumeOpening::RESTORED:
      return text + ", with " + volume_source_words(opening.source());
    default:
      return text;
  }
}

std::string opened_words(const VolumeOpened& opened) {
  std::string text = "on " + opened.hostname();
  if (opened.reason() == VolumeOpening::FAILED_OVER) text += " after a failover";
  if (opened.reason() == VolumeOpening::MOVED) text += " after a move";
  // `volume restore` prints this, and its user knows the snapshot by a number, which the event lacks.
  if (opened.reason() == VolumeOpening::RESTORED) return text + " after a restore";
  if (!opened.snapshot().empty()) text += ", from snapshot " + opened.snapshot();
  if (opened.reason() != VolumeOpening::FAILED_OVER) return text;
  if (opened.loses_nothing()) return text + "; nothing is lost";
  return fmt::format(
      "{} with the data of {}; {:.1f} seconds are lost, and what the former owner may have written later", text,
      rfc3339(WallTime{opened.data_at_ns()}), static_cast<double>(opened.lost_ns()) / 1e9);
}

std::string copies_change_words(const VolumeCopiesChanged& changed) {
  std::vector<std::string> names;
  for (const VolumeCopy& copy : changed.copies())
    names.push_back(copy.hostname() + (copy.standby_index() != 0 ? " (standby)" : ""));
  return names.empty() ? "no copies" : fmt::format("copies on {}", fmt::join(names, ", "));
}

std::string dropped_snapshots_words(const VolumeSnapshotsDropped& dropped) {
  std::string text = fmt::format("snapshot{} {}", dropped.numbers_size() == 1 ? "" : "s",
                                 fmt::join(dropped.numbers().begin(), dropped.numbers().end(), ", "));
  return dropped.failure().empty() ? text : text + ": " + dropped.failure();
}

std::string volume_backup_words(const VolumeBackup& ended) {
  if (!ended.failure().empty()) return "failed: " + ended.failure();
  return fmt::format("backup {:.8} has the data of {}", ended.id(), rfc3339(WallTime{ended.data_at_ns()}));
}

std::string plain_restore_words(const Event& event) {
  const PlainRestoreEnded& ended = event.plain_restore_ended();
  if (event.has_plain_restore_ended())
    return "volume " + ended.volume() + (ended.failure().empty() ? " is restored" : ": " + ended.failure());
  const PlainRestore& restore = event.plain_restore_begun().restore();
  return fmt::format("volume {} from backup {:.8}{}", event.plain_restore_begun().volume(), restore.backup(),
                     restore.hostname().empty() ? "" : " on " + restore.hostname());
}

std::string local_move_words(const Event& event) {
  const LocalMoveAdvanced& advanced = event.local_move_advanced();
  const LocalMoveEnded& ended = event.local_move_ended();
  if (event.has_local_move_begun()) {
    const VolumeMove& move = event.local_move_begun().move();
    return fmt::format("volume {} {}", move.volume(), volume_move_words(move));
  }
  if (event.has_local_move_advanced())
    return advanced.phase() == VolumeMove::CLEANING
               ? fmt::format("volume {} is on {}", advanced.volume(), advanced.hostname())
               : fmt::format("volume {}: {}", advanced.volume(), move_phase_name(advanced.phase()));
  if (!event.has_local_move_ended()) return {};
  return "volume " + ended.volume() + (ended.failure().empty() ? " has moved" : ": " + ended.failure());
}

}  // namespace

std::string volume_event_words(const Event& event) {
  const VolumeSnapshot& requested = event.volume_snapshot_requested().snapshot();
  switch (event.body_case()) {
    case Event::kVolumeCreated:
      return volume_spec_words(event.volume_created().spec());
    case Event::kVolumeUpdated:
      return volume_spec_words(event.volume_updated().spec());
    case Event::kVolumeRemovalBegun:
      return "the nodes delete its data";
    case Event::kVolumeMoveBegun:
      return volume_move_words(event.volume_move_begun().move());
    case Event::kVolumeMoveAdvanced:
      return move_phase_name(event.volume_move_advanced().phase());
    case Event::kVolumeMoveFailed:
      return event.volume_move_failed().failure();
    case Event::kVolumeOwnerChanged:
      return owner_change_words(event.volume_owner_changed());
    case Event::kVolumeOpened:
      return opened_words(event.volume_opened());
    case Event::kVolumeCopiesChanged:
      return copies_change_words(event.volume_copies_changed());
    case Event::kVolumeSnapshotRequested:
      return fmt::format("snapshot {} ({}) {}on {}", requested.number(), snapshot_kind_name(requested.kind()),
                         requested.at_ns() != 0 ? "was found " : "", requested.hostname());
    case Event::kVolumeSnapshotTaken:
      return fmt::format("snapshot {} has the data of {}", event.volume_snapshot_taken().number(),
                         rfc3339(WallTime{event.volume_snapshot_taken().at_ns()}));
    case Event::kVolumeSnapshotsDropped:
      return dropped_snapshots_words(event.volume_snapshots_dropped());
    case Event::kVolumeBackupEnded:
      return volume_backup_words(event.volume_backup_ended().backup());
    case Event::kPlainBackupEnded:
      return "volume " + event.plain_backup_ended().volume() + ": " +
             volume_backup_words(event.plain_backup_ended().backup());
    case Event::kPlainRestoreBegun:
    case Event::kPlainRestoreEnded:
      return plain_restore_words(event);
    case Event::kBackupBegun:
      return "of the cluster and its volumes";
    case Event::kBackupEnded:
      return event.backup_ended().failure().empty() ? "succeeded" : "failed: " + event.backup_ended().failure();
    default:
      return local_move_words(event);
  }
}

}  // namespace skein
