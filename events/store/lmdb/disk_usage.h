// The disk space of an LMDB environment. Its file never shrinks: pages that become free are used again. Any thread.
#pragma once
#include "events/store/event_log.h"
#include "events/store/lmdb/lmdb_env.h"

namespace skein {

// Reads only LMDB's lists of free pages. `file_bytes` counts all files in the environment's directory.
DiskUsage usage_of(const LmdbEnv& env);

}  // namespace skein
