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
#include "runtime/volumes/backup/restic.h"

namespace skein {

class VolumePeerClient;

inline constexpr const char* kRelayScratch = "/relay";

struct BackupContext {
  // Always the same folder on a node, on its disk; it is created. It keeps restic's cache between jobs.
  std::string scratch;
  std::string snapshot;  // with VOLUME and PLAIN: the folder that contains `_data`
  std::function<Result<void>(const std::string& file)> write_manager_backup;  // with CLUSTER; `file` does not exist
  BackupImageSource images = {};                                              // with CLUSTER
  bool is_drill = false;              // or an unconfirmed restore: nothing is stored
  VolumePeerClient* peers = nullptr;  // for an order that has a manager
};

// Returns what goes into BackupReport.id: restic's id of the new snapshot; with BEGIN, the short ids of the cluster's
// newest snapshots, separated by spaces.
Result<std::string> run_backup_order(const BackupOrder& order, const BackupContext& context, const Gate& gate);

// Removes what a killed daemon has left in `scratch`: copies of the manager's keys and log, and of volumes.
void discard_cluster_backup(const std::string& scratch);

// Creates `folder`/_data from the backup of an order FETCH. `folder` exists, and has no `_data`. After a refusal the
// caller deletes what is in it.
Result<void> restore_volume_backup(const BackupOrder& order, const std::string& folder, const BackupContext& context,
                                   const Gate& gate);

// The steps that backup_relay.h shares.
Restic restic_of(const BackupOrder& order, const BackupContext& context, const Gate& gate);
Result<Restic> restic_to_write(const BackupOrder& order, const BackupContext& context, const Gate& gate);
std::string tags_of_volume(const BackupOrder& order);
Result<ResticSnapshot> find_volume_backup(const Restic& restic, const std::string& id);
bool is_volume_archive(const ResticSnapshot& snapshot);  // volume_archive.h
Result<void> dump_volume_archive(const Restic& restic, const ResticSnapshot& snapshot, int out_fd);
Result<void> restore_snapshot(const Restic& restic, const ResticSnapshot& snapshot, const std::string& folder);

}  // namespace skein
