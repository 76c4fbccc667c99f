#include "runtime/node/volume_metrics.h"

#include <algorithm>
#include <cstdint>

#include "events/domain/backup.h"
#include "events/domain/settings.h"
#include "runtime/node/gauge_families.h"

namespace skein {
namespace {

std::int64_t seconds_before(WallTime now, std::int64_t at_ns) {
  return std::max<std::int64_t>(now.ns - at_ns, 0) / kSecondNs;
}

void add_volume_gauges(const ShownVolume& shown, GaugeFamilies& out) {
  const std::string name = metric_label("volume", shown.state->spec().name());
  const VolumeBackup& last = shown.state->backup();
  if (!last.id().empty())
    out.add("skein_volume_backup_age_seconds", "Age of the data in the volume's last backup", name,
            seconds_before(shown.now, last.data_at_ns()));
  if (shown.cluster != nullptr && shown.backup->run() != 0)
    out.add("skein_volume_backup_failed", "Whether the volume's last backup failed or is overdue", name,
            backup::problem(*shown.cluster, *shown.backup, *shown.state, shown.now).empty() ? 0 : 1);
  if (shown.status == nullptr) return;
  out.add("skein_volume_problem", "Whether the volume has a problem", name, volume_problem(shown).empty() ? 0 : 1);
  out.add("skein_volume_missing_copies", "Wanted copies that have no data or are unreachable", name,
          missing_copies(shown));
  out.add("skein_volume_pool_bytes", "Size of the owner's pool", name, shown.status->pool_bytes());
  out.add("skein_volume_used_bytes", "Used part of the owner's pool", name, shown.status->used_bytes());
  for (const VolumeCopyStatus& copy : shown.status->copies())
    if (copy.data_at_ns() != 0)
      out.add("skein_volume_copy_age_seconds", "Age of the data of a copy; 0 if nothing has changed since",
              name + "," + metric_label("node", copy.hostname()) + "," + metric_label("node_id", copy.node_id()),
              copy_age_ns(copy, shown.now) / kSecondNs);
}

void add_backup_gauges(const Cluster& cluster, const BackupState& runs, WallTime now, GaugeFamilies& out) {
  if (!settings::is_on(cluster.spec(), settings::kBackupSecret)) return;
  out.add("skein_backup_failed", "Whether the last backup failed", "", runs.failure().empty() ? 0 : 1);
  out.add("skein_backup_problem", "Whether the last backup failed or is overdue", "",
          backup::problems(cluster, runs, now).empty() ? 0 : 1);
  if (runs.succeeded_at_ns() != 0)
    out.add("skein_backup_age_seconds", "Time since the last successful backup began", "",
            seconds_before(now, runs.succeeded_at_ns()));
}

}  // namespace

std::string volume_metrics_text(const VolumeSurvey& survey) {
  GaugeFamilies out;
  for (const ClusterVolumePtr& each : survey.volumes) add_volume_gauges(survey.shown(*each), out);
  if (survey.cluster) add_backup_gauges(*survey.cluster, survey.backup, survey.now, out);
  return out.text();
}

}  // namespace skein
