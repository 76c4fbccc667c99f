// LogCheck: verifies a manager's log in a process of its own.
//
// LMDB has no checksums for its pages, and reading a damaged page can crash the process. So the daemon that serves the
// log starts a second skeind, which only reads (LmdbLog::open_to_read), and is not affected if that one crashes. The
// data key is passed through a pipe. It leaves out the journal of a running daemon. Threads: any; calls block
// until all is read. If the caller's watch stops a call, its process is killed. Errors: fault, naming the damaged
// record or other part; unavailable: stopped.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "actors/ports/log_watch.h"
#include "events/base/ids.h"
#include "events/base/result.h"
#include "events/store/data_key.h"
#include "runtime/proof/chain_check.h"

namespace skein {

inline constexpr const char* kCheckLogWord = "check-log";  // the first argument of the second process

struct LogCheckOrder {
  std::string directory;  // of the log
  LogIndex first, last;   // records to check; those that are missing are skipped
  bool deep = false;      // also payloads, and snapshots, which must match the folded records
  std::size_t records_at_once = 4096;
  std::string node_id = {};  // of this manager: errors name the commands that bring it back
  bool stopped = false;      // no daemon has the log open: the journal and the position file are checked, too
};
struct LogCheckReport {
  LogIndex last;  // the last record that was read
  std::uint64_t payloads = 0, snapshots = 0, records = 0;
};

Result<LogCheckReport> check_log(const LogCheckOrder& order, const DataKey& key, const LogWatch& watch);

// The records of `order` that cannot be read, although the database can. Records that can be read but do not fit
// together are not among them: that is no damage of the disk.
Result<std::vector<ChainRange>> find_damage(const LogCheckOrder& order, const DataKey& key, const LogWatch& watch);

// The second process: its arguments after kCheckLogWord, and its exit code. Reads the key from standard input.
int run_log_check(const std::vector<std::string>& arguments);

}  // namespace skein
