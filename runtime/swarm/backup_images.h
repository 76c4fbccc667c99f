// The images that a backup to the repository must have, because services need them and no registry has them.
//
// Threads: any but an actor's; the calls block, and end when `gate` is closed. The arguments outlive the result.
#pragma once
#include <memory>

#include "actors/ports/gateway.h"
#include "runtime/images/image_store.h"
#include "runtime/system/gate.h"
#include "runtime/volumes/backup/image_backups.h"

namespace skein {

BackupImageSource images_for_backup(const std::shared_ptr<Gateway>& gateway, ImageStore& images, const Gate& gate);

}  // namespace skein
