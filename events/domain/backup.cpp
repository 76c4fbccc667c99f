#include "events/domain/backup.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "events/base/duration.h"
#include "events/base/text_encoding.h"
#include "events/domain/reasons.h"
#include "events/domain/settings.h"

namespace skein::backup {
namespace {

// `good_at_ns` is the time of the last success, or from which one is expected.
std::string overdue_text(const Cluster& state, std::int64_t good_at_ns, WallTime now) {
  const std::int64_t every = settings::duration_ns(state.spec(), settings::kBackupEvery);
  if (every == 0 || good_at_ns == 0 || now.ns - good_at_ns <= 2 * every) return {};
  return "the backup is overdue: none has succeeded for " + go_duration((now.ns - good_at_ns) / kSecondNs * kSecondNs);
}

std::int64_t last_success_or_attempt(const BackupState& runs) {
  return runs.succeeded_at_ns() != 0 ? runs.succeeded_at_ns() : runs.begun_at_ns();
}

}  // namespace

bool is_running(const BackupState& runs) { return runs.run() != 0 && runs.ended_at_ns() == 0; }

Result<Decision> begin(const Cluster& cluster, const BackupState& runs) {
  if (!settings::is_on(cluster.spec(), settings::kBackupSecret))
    return Refusal{Errc::failed_precondition,
                   "there is no repository for backups; put its address and password into a secret, and type "
                   "`skein setting set backup.secret NAME`"};
  if (is_running(runs)) return Refusal{Errc::conflict, "a backup is under way; `skein backup --status` shows it"};
  Decision decision;
  decision.events.push_back(event_for(cluster.id()));
  decision.events.back().mutable_backup_begun();
  return decision;
}

Decision end(const Storage& state, std::uint64_t run, std::string failure, std::string opened_with,
             BackupState::Reason reason) {
  Decision decision;
  if (!is_running(state.backup()) || state.backup().run() != run) return decision;
  decision.events.push_back(event_for(state.id()));
  BackupEnded& ended = *decision.events.back().mutable_backup_ended();
  ended.set_failure(shortened(std::move(failure)));
  ended.set_opened_with(std::move(opened_with));
  ended.set_reason(reason);
  return decision;
}

void evolve(BackupState& runs, const Event& event, const RecordHead& head) {
  if (event.has_backup_begun()) {
    runs.set_run(head.index);
    runs.set_begun_at_ns(head.at_ns);
    runs.set_ended_at_ns(0);
  } else {
    runs.set_ended_at_ns(std::max<std::int64_t>(head.at_ns, 1));
    runs.set_failure(event.backup_ended().failure());
    runs.set_reason(event.backup_ended().reason());
    if (!event.backup_ended().opened_with().empty()) runs.set_opened_with(event.backup_ended().opened_with());
    if (runs.failure().empty()) runs.set_succeeded_at_ns(runs.begun_at_ns());
  }
}

void note_attempt(VolumeBackup& state, const VolumeBackup& ended) {
  if (ended.failure().empty()) return void(state = ended);
  state.set_run(ended.run());
  state.set_failure(ended.failure());
}

Result<std::string> id_to_restore(const Cluster& state, const std::string& volume, const VolumeBackup& last,
                                  const std::string& typed) {
  const std::string& id = typed.empty() ? last.id() : typed;
  if (!settings::is_on(state.spec(), settings::kBackupSecret))
    return Refusal{Errc::failed_precondition, "there is no repository for backups: the setting backup.secret is off"};
  if (id.empty())
    return Refusal{Errc::failed_precondition,
                   "volume " + volume + " has no backup; --backup ID takes one of those that `restic snapshots` lists"};
  if (!is_snapshot_id(id)) return invalid("the id of a backup has 8 to 64 hexadecimal digits");
  return id;
}

std::vector<std::string> problems(const Cluster& state, const BackupState& runs, WallTime now) {
  std::vector<std::string> found;
  if (!settings::is_on(state.spec(), settings::kBackupSecret)) return found;
  if (!runs.failure().empty()) found.push_back("the last backup failed: " + runs.failure());
  if (std::string late = overdue_text(state, last_success_or_attempt(runs), now); !late.empty())
    found.push_back(std::move(late));
  return found;
}

std::string problem(const Cluster& state, const BackupState& runs, const ClusterVolume& volume, WallTime now) {
  if (!settings::is_on(state.spec(), settings::kBackupSecret) || volume.owner().empty()) return {};
  const bool only_volumes_failed = reasons::of(runs) == BackupState::PARTS_MISSING;
  if (!runs.failure().empty() && !only_volumes_failed) return "the last backup failed: " + runs.failure();
  if (!volume.backup().failure().empty()) return "the last backup failed: " + volume.backup().failure();
  // An unchanged volume has no events, so each run that failed only for other volumes counts as its success.
  const std::int64_t run_at_ns = only_volumes_failed ? runs.begun_at_ns() : last_success_or_attempt(runs);
  if (run_at_ns == 0) return {};
  return overdue_text(state, std::max({run_at_ns, volume.created_at_ns(), volume.backup().data_at_ns()}), now);
}

std::string shortened(std::string failure) {
  failure = bounded_text(failure, kFailureBytesMax);
  return failure;
}

}  // namespace skein::backup
