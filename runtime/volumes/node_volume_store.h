// NodeVolumeStore: the VolumeStore of a real node. It passes each call to the part that does the work, on a thread that
// other kinds of work cannot hold up.
//
// State on disk: <data-root>/pools, and a note for each volume in <data-root>/swarm/volumes.
// Threads: any. A node without volumes has no thread, port or file for them.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/ports/volume_store.h"
#include "runtime/system/gate.h"
#include "runtime/volumes/backup/image_backups.h"
#include "runtime/wire/tls.h"

namespace skein {

class CrunExecutor;

std::string volume_notes_folder(const std::string& data_root);
// Refused, with its name: a program or a part of the kernel that pools need is missing. Cheap.
Result<void> check_can_keep_volumes();
// Their files stay. Call while there is no store.
void unmount_volume_pools(const std::string& data_root);

class NodeVolumeStore : public VolumeStore {
 public:
  struct Options {
    std::string data_root, node_id;
    std::string listen_addr;  // of the node's other server; the port for volumes is opened on its host
    CrunExecutor& executor;
    CredentialsSource credentials;
    std::function<Result<void>(const std::string& file)> write_manager_backup;  // any thread, as the next
    std::function<bool()> is_drill;                                             // or an unconfirmed restore
    std::function<BackupImageSource(const Gate&)> images = {};                  // may be empty
    std::function<std::vector<std::string>(const std::string& host)> addresses_of_machine = {};  // likewise
  };
  static std::unique_ptr<NodeVolumeStore> open(Options options);

  // Ends programs and waits for all jobs. Later calls are not answered. Pools stay mounted. May be called repeatedly.
  virtual void stop() = 0;
};

}  // namespace skein
