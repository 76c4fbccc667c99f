// What the planner of volumes (planner.h) decides about backups and restores of plain volumes. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "actors/plan/volume/backup_planner.h"
#include "actors/plan/volume/planner_facts.h"
#include "events/domain/reasons.h"

namespace skein::plan {

// Sets the plain volumes that a run stores, and what it leaves out.
void add_plain_volumes(const VolumeFacts& facts, BackupInput& input);

Result<std::vector<Event>> decide_plain_restore(const VolumeFacts& facts, const RestorePlainVolume& command);
// The next steps of all restores. Adds the orders FETCH to `backups`, which says whether the repository is open.
VolumeDecision continue_plain_restores(VolumeFacts& facts, BackupPlan& backups, std::int64_t now_ns);
// Why a task of `service` cannot mount the volume yet; empty: no restore is in its way.
TaskError why_being_restored(const VolumeFacts& facts, const std::string& volume, const std::string& service);

}  // namespace skein::plan
