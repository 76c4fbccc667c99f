// PlainVolumeBackups: stores this node's plain volumes in the repository, and replaces them by backups
// (docs/dev/design/volumes.md#plain-volumes-in-a-backup).
//
//   <scratch>/plain        the copy of a volume that is being written
//   <volumes>/.restoring   a backup that is being fetched
//
// Threads: any but the event loop. One store() and one fetch() at a time; they block, and end when the gate is closed.
#pragma once
#include <chrono>
#include <memory>
#include <string>

#include "events/base/result.h"
#include "events/proto/volume_orders.pb.h"
#include "runtime/system/gate.h"
#include "runtime/volumes/backup/backup_jobs.h"

namespace skein {

class LiveContainers;
class Volumes;
class VolumeUsers;

class PlainVolumeBackups {
 public:
  struct Options {
    std::string root;  // that of `volumes`
    std::string scratch, node_id;
    Volumes& volumes;
    const VolumeUsers& users;
    LiveContainers& live;
    const Gate& gate;
  };
  explicit PlainVolumeBackups(Options options) : options_{std::move(options)} {}

  // Returns restic's id of a snapshot that is of one instant. Empty: the volume is absent, and may be.
  Result<std::string> store(BackupOrder order, BackupContext context) const;
  // A volume of that name becomes NAME.before-restore. After a refusal it is as it was.
  Result<void> fetch(const BackupOrder& order, const BackupContext& context) const;
  void discard_copy() const;  // these two delete what a daemon that was killed has left
  void discard_fetch() const;

 private:
  std::string copy_folder() const { return options_.scratch + "/plain"; }
  std::string fetch_folder() const { return options_.root + "/.restoring"; }
  Result<std::string> folder_to_store(const BackupOrder& order) const;
  Result<std::string> check_can_copy(const std::string& folder) const;
  std::shared_ptr<void> pause_writers(const std::string& volume, std::chrono::seconds limit) const;
  Result<void> check_replaceable(const std::string& volume) const;
  Result<void> install(const std::string& volume) const;

  const Options options_;
};

}  // namespace skein
