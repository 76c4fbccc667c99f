// The part of a revert that returns volumes of the driver `skein` to snapshots (docs/dev/design/revert.md).
// Pure: any thread.
#pragma once
#include <set>
#include <string>

#include "actors/plan/revert/revert_plan.h"
#include "events/domain/volume_snapshots.h"

namespace skein::plan {

// The names of the volumes that the services in `scope` mounted in `past`, as far as they exist. If the scope names
// volumes, as that of a revert with data does, they are these. REQUIRES: read_runs() was called for `past`.
std::set<std::string> volumes_in_scope(const RevertState& past, const RevertState& now, const RevertScope& scope);

// For a revert without --with-data: warns of removed volumes, and of restores that it does not undo.
void warn_of_missing_data(const RevertState& past, const RevertState& now, const RevertScope& scope,
                          RevertDraft& draft);

// For each revert: warns of volumes whose old options keep no snapshots.
void warn_of_lost_snapshots(const RevertState& past, const RevertState& now, const RevertScope& scope,
                            RevertDraft& draft);

struct RevertData {
  volume::DataMoment moment;
  volume::RecordByIndex record_at;
  VolumeStatusList statuses;
};

// Adds an item and a step for each of these volumes to the result of plan_revert(), with refusals and warnings.
void add_data_to_revert(const RevertState& past, const RevertState& now, const RevertScope& scope,
                        const RevertData& data, RevertDraft& draft);

}  // namespace skein::plan
