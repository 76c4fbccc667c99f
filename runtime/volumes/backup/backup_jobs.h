// What a node does with the repository of backups, by running restic (docs/dev/design/volumes.md#backup).
//
// Jobs block, and may run on several threads at once, but not twice for one volume. They end within a second
// when `gate` is closed; the caller holds a Pass. Errors are sentences for users, without secrets.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/proto/volume_orders.pb.h"
#include "runtime/system/gate.h"
#include "runtime/volumes/backup/image_backups.h"

namespace skein {

struct BackupSite {
  // Always the same folder on a node, on its disk; it is created. It keeps restic's cache between jobs.
  std::string scratch;
  std::string snapshot;  // with VOLUME and PLAIN: the folder that contains `_data`
  std::function<Result<void>(const std::string& file)> write_manager_backup;  // with CLUSTER; `file` does not exist
  BackupImageSource images = {};                                              // with CLUSTER
  bool is_drill = false;  // or an unconfirmed restore: only OPEN is carried out
};

// Returns what goes into BackupReport.id: restic's id of the new snapshot; with BEGIN, the short ids of the cluster's
// newest snapshots, separated by spaces; with OPEN, nothing.
Result<std::string> run_backup_order(const BackupOrder& order, const BackupSite& site, const Gate& gate);

// Removes the copy of the manager's keys and log that a killed daemon has left in `scratch`.
void discard_cluster_backup(const std::string& scratch);

// Creates `folder`/_data from the repository's snapshot `id`. `folder` exists, and has no `_data`. After a refusal the
// caller deletes what is in it. `scratch` is as above.
Result<void> restore_volume_backup(const std::vector<std::string>& repository, const std::string& id,
                                   const std::string& folder, const std::string& scratch, const Gate& gate);

}  // namespace skein
