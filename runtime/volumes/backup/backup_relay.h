// Backups of a worker's volumes, which pass through the leader's node as tar archives, so that no worker gets the
// repository's password or the keys of its storage (docs/dev/design/volumes.md#volumes-of-workers).
//
// Threads: any but the event loop; calls block, and end when `gate` is closed.
#pragma once
#include <string>

#include "events/base/result.h"
#include "events/proto/volume_orders.pb.h"
#include "runtime/system/gate.h"
#include "runtime/volumes/backup/backup_jobs.h"

namespace skein {

struct IncomingTransfer;

// On a worker, for an order that has a manager. They do what run_backup_order() and restore_volume_backup() do.
Result<std::string> store_through_manager(const BackupOrder& order, const BackupContext& context, const Gate& gate);
Result<void> fetch_through_manager(const BackupOrder& order, const std::string& folder, const BackupContext& context,
                                   const Gate& gate);

// On the leader's node, for one of VolumeOrders.relayed.
Result<void> relay_backup(const BackupOrder& order, const IncomingTransfer& transfer, const BackupContext& context,
                          const Gate& gate);

}  // namespace skein
