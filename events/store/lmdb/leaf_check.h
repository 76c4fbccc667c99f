// Checks that the entries of a database with integer keys lie in their pages as LMDB has put them.
//
// LMDB trusts these pages. If it replaces an entry whose key or size is damaged, it moves or overwrites other entries.
// Reading a damaged page may end the process.
#pragma once
#include "events/store/lmdb/lmdb_env.h"

namespace skein {

// LMDB's code. MDB_CORRUPTED: the keys are not in order, or a value reaches into another entry or beyond its page.
[[nodiscard]] int check_leaves(const LmdbTxn& txn, MDB_dbi dbi);

}  // namespace skein
