// Runs of the backup to a repository, as part of Storage, and the secret that names the repository.
//
//   BeginBackup -> BackupBegun        (leader) BackupEnded
//
// The steps of a run are in actors/plan/volume/backup_planner.h. Pure.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::backup {

inline constexpr std::size_t kRepositoryBytesMax = 16 * 1024;  // of the secret's text
inline constexpr std::size_t kFailureBytesMax = 1000;          // longer ones are cut
// Among the variables of each order: the cluster's name in the repository.
inline constexpr std::string_view kHostVariable = "RESTIC_HOST";
inline constexpr std::string_view kHostPrefix = "skein-";  // the cluster's id follows

bool is_running(const BackupState& runs);
// Refused: the setting backup.secret is off; a run is under way.
Result<Decision> begin(const Cluster& cluster, const BackupState& runs);
// Nothing unless `run` is under way. An empty `failure` is a success.
Decision end(const Storage& state, std::uint64_t run, std::string failure, std::string opened_with = {},
             BackupState::Reason reason = BackupState::NO_REASON);
void evolve(BackupState& runs, const Event& event, const RecordHead& head);  // BackupBegun or BackupEnded
void note_attempt(VolumeBackup& state, const VolumeBackup& ended);           // a failure keeps the last success
// `typed`, or else the id of `last`. Refused: there is no repository, or no such id.
Result<std::string> id_to_restore(const Cluster& state, const std::string& volume, const VolumeBackup& last,
                                  const std::string& typed);

// Sentences for people. None while backup.secret is off. Overdue: no success within two periods of backup.every.
std::vector<std::string> problems(const Cluster& state, const BackupState& runs, WallTime now);
std::string problem(const Cluster& state, const BackupState& runs, const ClusterVolume& volume, WallTime now);
std::string shortened(std::string failure);  // to kFailureBytesMax

struct Repository {
  std::vector<std::string> variables;  // NAME=value, sorted, without the password
  std::string password;

  std::vector<std::string> environment(const std::string& with_password) const;  // all of restic's variables
};

// Lines NAME=value, as for a shell or `docker run --env-file`; nothing is expanded. A refusal shows no value.
Result<Repository> parse_repository(std::string_view text);
// False for all that could make restic run a program.
bool is_allowed_variable(std::string_view name);
bool is_snapshot_id(std::string_view text);  // restic's: 8 to 64 hexadecimal digits

}  // namespace skein::backup
