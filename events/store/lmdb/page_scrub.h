// Overwrites with zeros every byte of an LMDB file that holds no current data: free pages, the unused middle of branch
// and leaf pages, the rest of the pages of a large value, and what follows the last page.
//
// LMDB copies pages and does not clear them, so all of these keep replaced values, which the data key still unseals.
// Readers and writers go on meanwhile. No byte that LMDB reads is changed, so a crash does no harm.
// Threads: one that has no transaction. Errors: unavailable (a reader still sees older pages: try again); fault.
#pragma once
#include "events/base/result.h"
#include "events/store/disk_file.h"
#include "events/store/lmdb/lmdb_env.h"

namespace skein {

Result<void> scrub_pages(LmdbEnv& env, DiskFile& data);  // `data`: the environment's data.mdb

}  // namespace skein
