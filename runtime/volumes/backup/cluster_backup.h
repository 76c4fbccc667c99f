// Finds the backup of a manager in a repository, for `skein restore`. Blocks; changes nothing in the repository.
#pragma once
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "runtime/volumes/backup/restic.h"

namespace skein {

inline constexpr std::string_view kClusterBackupTag = "cluster";
inline constexpr std::string_view kClusterBackupFile = "manager.sealed";  // the only file of such a snapshot

// Writes a manager's backup to `file`, which must not exist. `id`: the start of a snapshot's id;
// empty: the newest. Refused: there is none; no id, and several clusters or some dates in the future.
Result<ResticSnapshot> fetch_cluster_backup(const Restic& restic, const std::string& id, const std::string& file);

}  // namespace skein
