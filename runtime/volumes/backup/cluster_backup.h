// The backup of a manager in a repository, and other files that are sealed under the user's password. Blocks; changes
// nothing in the repository.
#pragma once
#include <functional>
#include <string>
#include <string_view>

#include "events/base/result.h"
#include "runtime/volumes/backup/restic.h"

namespace skein {

inline constexpr std::string_view kClusterBackupTag = "cluster";
inline constexpr std::string_view kClusterBackupFile = "manager.sealed";

// Creates `file` from what `write` puts into a file that does not exist.
Result<void> write_sealed(const Restic& restic, const std::string& file,
                          const std::function<Result<void>(const std::string& file)>& write);
// Writes the content of the file `name` of a snapshot to `file`, which must not exist.
Result<void> fetch_sealed(const Restic& restic, const std::string& snapshot, std::string_view name,
                          const std::string& file);

// Writes a manager's backup to `file`, which must not exist. `id`: the start of a snapshot's id;
// empty: the newest. Refused: there is none; no id, and several clusters or some dates in the future.
Result<ResticSnapshot> fetch_cluster_backup(const Restic& restic, const std::string& id, const std::string& file);

}  // namespace skein
