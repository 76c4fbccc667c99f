#include "events/domain/plain_backups.h"

#include <algorithm>

#include "events/domain/backup.h"
#include "events/domain/volume_homes.h"

namespace skein::plain_backups {
namespace {

auto homes_named(Storage& state, const std::string& volume) {
  return std::ranges::equal_range(*state.mutable_volumes(), volume, {}, &VolumeHome::volume);
}

void begin_plain_restore(Storage& state, const PlainRestoreBegun& begun, std::uint64_t index) {
  for (VolumeHome& home : homes_named(state, begun.volume())) {
    if (!std::ranges::contains(begun.services(), home.service())) continue;
    *home.mutable_restore() = begun.restore();
    if (begun.restore().index() == 0) home.mutable_restore()->set_index(index);
  }
}

void end_plain_restore(Storage& state, const PlainRestoreEnded& ended, std::uint64_t index) {
  for (VolumeHome& home : homes_named(state, ended.volume())) {
    if (!home.has_restore() || home.restore().index() != ended.index()) continue;
    if (ended.failure().empty()) {
      home.set_node_id(home.restore().node_id());
      home.set_hostname(home.restore().hostname());
      home.set_index(index);
      home.mutable_backup()->clear_failure();  // it was about data that has been replaced
    }
    home.clear_restore();
  }
}

}  // namespace

const PlainRestore* restore_of(const Storage& state, const std::string& volume, const std::string& service) {
  const VolumeHome* own = volume_homes::find(state, {volume, service});
  for (const VolumeHome* home : volume_homes::of_volume(state, volume))
    if (home->has_restore() && (own == nullptr || own->node_id().empty() || own == home)) return &home->restore();
  return nullptr;
}

bool is_about_plain_backup(const Event& event) {
  return event.has_plain_backup_ended() || event.has_plain_restore_begun() || event.has_plain_restore_ended();
}

void evolve(Storage& state, const Event& event, const RecordHead& head) {
  if (event.has_plain_restore_begun()) return begin_plain_restore(state, event.plain_restore_begun(), head.index);
  if (event.has_plain_restore_ended()) return end_plain_restore(state, event.plain_restore_ended(), head.index);
  const PlainBackupEnded& ended = event.plain_backup_ended();
  for (VolumeHome& home : homes_named(state, ended.volume()))
    if (home.node_id() == ended.node_id()) backup::note_attempt(*home.mutable_backup(), ended.backup());
}

}  // namespace skein::plain_backups
