// Backups and restores of plain volumes, as part of their homes (volume_homes.h).
//
//   (leader) PlainBackupEnded        RestorePlainVolume -> PlainRestoreBegun        (leader) PlainRestoreEnded
//
// The events are decided in actors/plan/volume. Pure.
#pragma once
#include <cstdint>
#include <string>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::plain_backups {

inline constexpr std::uint32_t kLevel = 3;  // of the log, for these events

// The restore for which a task of `service` must wait before it mounts `volume`; nullptr: none.
const PlainRestore* restore_of(const Storage& state, const std::string& volume, const std::string& service);

bool is_about_plain_backup(const Event& event);
void evolve(Storage& state, const Event& event, const RecordHead& head);

}  // namespace skein::plain_backups
