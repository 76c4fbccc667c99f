// A Gateway over an archive of the log: the present is the archive's last record, and nothing can be changed.
// Threads: any. Errors: those of the archive (events/store/archive/archived_log.h).
#pragma once
#include <memory>

#include "actors/ports/gateway.h"
#include "events/store/archive/archived_log.h"

namespace skein::cli {

// Folds the records after the newest state. Refused: they are damaged, or follow no state.
Result<std::shared_ptr<Gateway>> open_archive_gateway(const std::shared_ptr<const ArchivedLog>& archive);

}  // namespace skein::cli
